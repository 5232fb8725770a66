/** Under Jest, Node's own errors are no instances of the global `Error`. */
const isError = (value: unknown): value is Error =>
  value instanceof Error || Object.prototype.toString.call(value) === '[object Error]';

/** An error's message. If all addresses of a host fail, Node's error has no message, so this returns its code. */
export function reasonOf(error: unknown): string {
  if (!isError(error)) return String(error);
  return error.message === '' && 'code' in error ? String(error.code) : error.message;
}
