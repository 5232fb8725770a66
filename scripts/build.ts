/** The steps of `npm run build` that follow the compiler. */
import './workflow-bundle.js';
import './console-bundle.js';
import { writeAdapterTypes } from './adapter-types.js';
import { writeEntryPoints } from './entry-points.js';
import { removeStaleOutput } from './stale-output.js';

await removeStaleOutput();
await writeEntryPoints();
await writeAdapterTypes();
