/** Process: the API. */
import { runRole } from '../platform/run-role.js';
import { serveApi } from './api-role.js';

await runRole('api', serveApi);
