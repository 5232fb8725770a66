/** An operator's routes on the standard `Request` and `Response`, which any server can mount. */
export { operatorHandler } from './operator-handler.ts';
export type { OperatorAccess, OperatorHandlerOptions } from './operator-handler.ts';
