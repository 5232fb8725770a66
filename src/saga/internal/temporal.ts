/** The internal names that load Temporal's SDK. They are not in `index.ts`, because the services start without it. */
export { callsToEnd, succeedsInTime, withinTimeLimit } from '../client/temporal/calls.ts';
export { grpcErrorOf, isEngineUnavailable } from '../client/temporal/errors.ts';
