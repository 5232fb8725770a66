/** Small Node.js helpers that the library and its host share. */
export * from './keep-doing.js';
export * from './overload.js';
