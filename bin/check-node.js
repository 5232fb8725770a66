/** Exits with one line on a Node outside `engines`. Import it first. Its syntax must suit old versions too. */
import { readFileSync } from 'fs';

const { engines } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
const [major, minor] = process.versions.node.split('.').map(Number);

/** Each range is `^major.minor` or `>=major.minor`. */
const isSupported = engines.node.split(' || ').some((range) => {
  const [oldestMajor, oldestMinor] = range.match(/\d+/g).map(Number);
  if (major === oldestMajor) return minor >= oldestMinor;
  return range.startsWith('>=') && major > oldestMajor;
});

if (!isSupported) {
  process.stderr.write(
    `Order Saga needs Node ${engines.node}, but this is Node ${process.versions.node}. Install the current LTS version.\n`,
  );
  process.exit(2);
}
