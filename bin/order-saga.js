#!/usr/bin/env -S node --
// Without the "--", Node itself would act on an --env-file among the arguments.
import './check-node.js';
import './check-build.js';
import { isBuilt } from './checkout.js';

if (!isBuilt()) {
  process.stderr.write(
    'Order Saga is not built. In a checkout, run "npm ci --include=dev". From a git URL, install it without --ignore-scripts.\n',
  );
  process.exit(2);
}
await import('../dist/cli/main.js');
