/** The entry point of `order-saga start`, which runs the whole stack on this machine. */
import { loadSecretFiles } from '../platform/config.js';
import { launch } from './launcher.js';
import { programOf } from './programs.js';
import { stopOnSignal } from './stop-on-signal.js';

const say = (line: string): void => console.log(line);

loadSecretFiles();
process.exit(await launch({ env: process.env, programOf, say, signal: stopOnSignal(say) }));
