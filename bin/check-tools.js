/** Exits with one line if a script that needs the development tools cannot run. */
import './check-node.js';
import { hasTools, INSTALL_TOOLS } from './checkout.js';

if (!hasTools()) {
  process.stderr.write(
    `This needs the development tools, which are not installed. ${INSTALL_TOOLS}\n`,
  );
  process.exit(2);
}
