/** Process: the API. */
import { runRole } from '../platform/run-process.js';
import { serveApi } from './serve-api.js';

await runRole('api', serveApi);
