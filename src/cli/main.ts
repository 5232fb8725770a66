/** Process: `order-saga`. */
import { runCli } from './process.js';

await runCli(process.argv.slice(2));
