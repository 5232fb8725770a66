/** Process: the API. */
import { runProcess } from '../platform/process/run-process.ts';
import { serveApi } from './serve-api.ts';

await runProcess('api', serveApi);
