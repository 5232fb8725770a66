/** The steps of `npm run build` that follow the compiler. */
import './workflow-bundle.js';
import './desk.js';
import { writeEntryPoints } from './entry-points.js';
import { removeStaleOutput } from './stale-output.js';

await removeStaleOutput();
await writeEntryPoints();
