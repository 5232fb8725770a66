/** Builds and caches the releases ahead of the tests that need them. `.ci/run` does this during `npm test`. */
import { releasedBuild, RELEASES } from './released-build.ts';

for (const release of RELEASES) await releasedBuild(release);
