/** Exits with one line on a Node outside `engines`. Import it first. Its syntax must suit old versions too. */
import { readFileSync } from 'fs';

const { engines } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
const oldest = Number(engines.node.replace('>=', ''));

if (parseInt(process.versions.node, 10) < oldest) {
  process.stderr.write(
    `Order Saga needs Node ${oldest} or newer, but this is Node ${process.versions.node}.\n`,
  );
  process.exit(2);
}
