/** `npm run build`. Each step leaves current files alone. */
import './console-bundle.js';
import { writeAdapterTypes } from './adapter-types.js';
import { compile } from './compile.js';
import { writeEntryPoints } from './entry-points.js';
import { removeStaleOutput } from './stale-output.js';

await compile();
await removeStaleOutput();
await writeEntryPoints();
await writeAdapterTypes();
// It bundles the compiled files as soon as it is loaded.
await import('./workflow-bundle.js');
