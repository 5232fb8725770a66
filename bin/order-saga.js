#!/usr/bin/env -S node --
// Without the "--", Node itself would act on an --env-file among the arguments.
import './check-node.js';
import { existsSync } from 'node:fs';
import './build-once.js';

const main = new URL('../dist/cli/main.js', import.meta.url);

if (!existsSync(main)) {
  process.stderr.write(
    'Order Saga is not built. In a checkout, run "npm ci". From a git URL, install it without --ignore-scripts.\n',
  );
  process.exit(2);
}
await import(main.href);
