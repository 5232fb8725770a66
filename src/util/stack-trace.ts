/** Reads V8's stack traces, which are all that is left of an error in a log or a history. */

const FRAME = /^\s+at /;

/** Node puts it before an error that leaves a sandbox: a place, its line of code and a caret. */
const SOURCE_QUOTE = /^.*:\d+\n.*\n.*\n\n/;

/** This many frames are enough to find the line and its caller. */
const MAX_FRAMES = 3;

/** `fetch` reports a network failure as a TypeError. A SyntaxError is mostly about a service's JSON. */
const PROGRAMMING_ERROR =
  /^(?:Type|Reference|Range|Assertion)Error\b(?!: (?:fetch failed|terminated))/;

/** @returns '' if what was thrown has none. */
export function stackOf(error: unknown): string {
  const { stack } = Object(error) as { stack?: unknown };
  return typeof stack === 'string' ? stack : '';
}

/** Whether the code is at fault, and not a service or the network. */
export const isProgrammingError = (stack: string): boolean => PROGRAMMING_ERROR.test(stack);

/** The error's type and message. */
export const headlineOf = (stack: string): string =>
  stack.replace(SOURCE_QUOTE, '').split(/\n\s+at /)[0] ?? '';

/**
 * Returns the innermost frames outside Node and the dependencies, each like "at placeOrder (place-order.ts:17:5)".
 * If the saga library has thrown, they also include the line that called it.
 */
export function ownFramesOf(stack: string): string[] {
  const frames = stack
    .split('\n')
    .filter((line) => FRAME.test(line) && /:\d+/.test(line) && !/node_modules|\bnode:/.test(line))
    .map((line) => line.trim());
  const caller = frames.findIndex((frame) => !frame.includes('/src/saga/'));
  return frames.filter((_frame, index) => index < MAX_FRAMES || index === caller);
}
