/** The entry point of `order-saga start`, which runs the whole stack on this machine. */
import { loadSecretFiles } from '../platform/config.js';
import { allowSlowHandshakes } from '../platform/handshake.js';
import { programOf } from './entry-points.js';
import { launch } from './launcher.js';
import { stopOnSignal } from './process/stop-on-signal.js';

const say = (line: string): void => console.log(line);

allowSlowHandshakes();
loadSecretFiles();
process.exit(await launch({ env: process.env, programOf, say, signal: stopOnSignal(say) }));
