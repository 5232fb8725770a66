/** Process: the API. */
import { runProcess } from '../platform/run-process.js';
import { serveApi } from './serve-api.js';

await runProcess('api', serveApi);
