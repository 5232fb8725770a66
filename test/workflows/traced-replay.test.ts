import { historyFiles } from '../support/history-files.js';
import { itReplays } from '../support/stored-replays.js';
import { workflowBundle } from '../support/workflow-bundle.js';

const HISTORIES = new URL('./histories/', import.meta.url);

describe('replay of stored histories in a worker that traces', () => {
  itReplays(HISTORIES, historyFiles(HISTORIES), () => workflowBundle('traced'));
});
