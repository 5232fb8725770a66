/** `tsx test/run-suite.ts <suite> [mocha options]`: runs one suite of `suites.ts`. */
import { spawnSync } from 'node:child_process';
import { filesOf } from './suites.js';

const [suite = '', ...options] = process.argv.slice(2);
const args = ['node_modules/mocha/bin/mocha.js', ...filesOf(suite), ...options];
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
