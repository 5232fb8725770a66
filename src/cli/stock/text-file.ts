import { createReadStream } from 'node:fs';
import { getBOMEncoding, normalizeEncoding, TextDecoder } from '@exodus/bytes/encoding.js';
import { STOCK_LIMITS } from '../../domain/limits.ts';

export const ENCODING_ADVICE =
  'Save the file as UTF-8, or pass the --encoding that it was saved in. On Windows, that depends on the language: windows-1250 for Czech or Polish, windows-1252 for French or German, and so on';

const CHUNK_BYTES = 65_536;

/** A file's first chunk, and the others. As one string, a large file would take several times its size in memory. */
export interface Text {
  readonly top: string;
  readonly rest: Iterable<string>;
}

/** Invalid bytes become U+FFFD. @param file `-` for standard input. @throws Error that says what to fix. */
export async function readText(file: string, encoding = 'utf-8'): Promise<Text> {
  if (!normalizeEncoding(encoding))
    throw new Error(`--encoding ${encoding} is unknown. Use a name such as windows-1250 or big5.`);
  // Only the part that is written takes memory. Joining chunks would take twice as much.
  const bytes = Buffer.allocUnsafe(STOCK_LIMITS.fileBytes);
  let length = 0;
  const chunks: AsyncIterable<Buffer> = file === '-' ? process.stdin : createReadStream(file);
  for await (const chunk of chunks) {
    if (length + chunk.length > bytes.length)
      throw new Error(`It is larger than ${bytes.length / 1e6} MB. Export fewer columns.`);
    length += chunk.copy(bytes, length);
  }
  const rest = decode(bytes.subarray(0, length), encoding);
  return { top: rest.next().value ?? '', rest };
}

function* decode(bytes: Buffer, encoding: string): Generator<string, undefined> {
  const decoder = new TextDecoder(getBOMEncoding(bytes) ?? encoding);
  for (let end = CHUNK_BYTES; end - CHUNK_BYTES < bytes.length; end += CHUNK_BYTES)
    yield decoder.decode(bytes.subarray(end - CHUNK_BYTES, end), { stream: end < bytes.length });
}
