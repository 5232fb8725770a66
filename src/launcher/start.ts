/** The entry point of `order-saga start`, which runs the whole stack on this machine. */
import { loadSecretFiles } from '../platform/config/config.ts';
import { allowSlowHandshakes } from '../platform/process/handshake.ts';
import { programOf } from './entry-points.ts';
import { launch } from './launcher.ts';
import { stopOnSignal } from './process/stop-on-signal.ts';

const say = (line: string): void => console.log(line);

allowSlowHandshakes();
loadSecretFiles();
process.exit(await launch({ env: process.env, programOf, say, signal: stopOnSignal(say) }));
