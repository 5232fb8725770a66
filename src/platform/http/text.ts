/** Decodes the text of a JSON message. */

/** The encoding that a UTF-16 byte order mark announces. Windows tools write JSON files that way. */
export function utf16Of([first, second]: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  return first === 0xfe && second === 0xff ? 'utf-16be' : undefined;
}

/** UTF-8, unless a byte order mark says UTF-16. The mark is dropped. @throws TypeError for invalid bytes if `fatal`. */
export const decodeText = (bytes: Uint8Array, options: { readonly fatal: boolean }): string =>
  new TextDecoder(utf16Of(bytes) ?? 'utf-8', options).decode(bytes);
