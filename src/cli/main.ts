/** Process: `order-saga`. */
import { runCli } from './process.ts';

await runCli(process.argv.slice(2));
