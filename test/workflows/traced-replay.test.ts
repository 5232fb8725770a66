import { historyFiles } from '../support/history-files.ts';
import { itReplays } from '../support/stored-replays.ts';
import { workflowBundle } from '../support/workflow-bundle.ts';

const HISTORIES = new URL('./histories/', import.meta.url);

describe('replay of stored histories in a worker that traces', () => {
  itReplays(HISTORIES, historyFiles(HISTORIES), () => workflowBundle('traced'));
});
