/** The types of what the build's scripts import from checkout.js. */
export const STAMP: string;
export function isScratchFile(path: string): boolean;
export function sourceFiles(): string[];
export function sourceDigest(): string;
