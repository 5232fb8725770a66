/** Exits with one line if a script that needs the development tools cannot run. */
import './check-node.js';
import { hasTools, INSTALL_TOOLS } from './checkout.js';

if (!process.features.typescript) {
  process.stderr.write(
    'This needs a Node that strips TypeScript types, and this one does not. Use an official build of Node, without --no-strip-types.\n',
  );
  process.exit(2);
}
if (!hasTools()) {
  process.stderr.write(
    `This needs the development tools, which are not installed. ${INSTALL_TOOLS}\n`,
  );
  process.exit(2);
}
