import { reasonOf } from '../../saga/common/index.js';

/** Only the first line: from the second on, `assert` adds what it has compared. */
export const messageOf = (error: unknown): string => reasonOf(error).replace(/\n.*/s, '');
