/** An operator's routes on the standard `Request` and `Response`, which any server can mount. */
export { operatorHandler } from './operator-handler.js';
export type { OperatorAccess, OperatorHandlerOptions } from './operator-handler.js';
