/** Reads a text file of any size and encoding, in chunks. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { utf16Of } from '../../platform/http/text.js';

/** Each call starts again at the beginning. */
export type Chunks<T> = () => AsyncIterable<T>;

/** @param guess the encoding, if it is neither given nor Unicode. */
type Read<T> = (text: Chunks<string>, guess?: string) => Promise<T>;

/** The last resort, which accepts any bytes. */
export const WESTERN = 'windows-1252';

/** The head is long enough to reach an ASCII character, whose zero byte reveals UTF-16 without a byte order mark. */
const HEAD_BYTES = 4_096;

/** @param file `-` for standard input. @param read is called again if the file turns out not to be UTF-8. */
export async function readTextFile<T>(
  file: string,
  encoding: string | undefined,
  read: Read<T>,
): Promise<T> {
  // On some systems, each reader of /dev/stdin continues at the same offset.
  const canReopen = file !== '-' && !file.startsWith('/dev/') && (await stat(file)).isFile();
  if (canReopen) return readBytes(() => createReadStream(file), encoding, read);
  const pipe = file === '-' ? process.stdin : createReadStream(file);
  try {
    return await readBytes(recorded(pipe), encoding, read);
  } finally {
    pipe.destroy();
  }
}

/** A pipe can be read only once, so its bytes are kept. */
function recorded(pipe: Readable): Chunks<Buffer> {
  const source: AsyncIterator<Buffer> = pipe[Symbol.asyncIterator]();
  const reads: Promise<IteratorResult<Buffer>>[] = [];
  return async function* () {
    for (let index = 0; ; index += 1) {
      const next = await (reads[index] ??= source.next());
      if (next.done) return;
      yield next.value;
    }
  };
}

async function readBytes<T>(
  bytes: Chunks<Buffer>,
  given: string | undefined,
  read: Read<T>,
): Promise<T> {
  const known = given ?? announcedEncoding(await headOf(bytes));
  if (known !== undefined) return read(() => decode(bytes, known));
  try {
    return await read(() => decode(bytes, 'utf-8', { fatal: true }));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_ENCODING_INVALID_ENCODED_DATA') throw error;
    const guess = (await isShiftJis(bytes)) ? 'shift_jis' : WESTERN;
    return read(() => decode(bytes, guess), guess);
  }
}

async function headOf(bytes: Chunks<Buffer>): Promise<Buffer> {
  let head = Buffer.alloc(0);
  for await (const chunk of bytes()) {
    head = Buffer.concat([head, chunk]);
    if (head.length >= HEAD_BYTES) break;
  }
  return head;
}

function announcedEncoding(head: Buffer): string | undefined {
  if (['504b0304', 'd0cf11e0'].includes(head.toString('hex', 0, 4)))
    throw new Error('It is a workbook. Save it as CSV.');
  const zeroAt = head.indexOf(0);
  const isWide = zeroAt >= 0 && head[zeroAt + 2] === 0 && head[zeroAt + 1] !== 0;
  const utf16 = utf16Of(head) ?? (isWide ? (zeroAt % 2 ? 'utf-16le' : 'utf-16be') : undefined);
  return utf16 ?? (head.toString('hex', 0, 3) === 'efbbbf' ? 'utf-8' : undefined);
}

/** The bytes of kana are rare signs in other code pages. */
async function isShiftJis(bytes: Chunks<Buffer>): Promise<boolean> {
  let hasKana = false;
  let last = '';
  for await (const text of decode(bytes, 'shift_jis')) {
    if (text.includes('\ufffd')) return false;
    hasKana ||= /[ぁ-ヶー]{2}/.test(last + text);
    last = text.slice(-1);
  }
  return hasKana;
}

/** Invalid bytes become U+FFFD, unless `fatal` is set. */
async function* decode(
  bytes: Chunks<Buffer>,
  encoding: string,
  options = { fatal: false },
): AsyncGenerator<string> {
  const decoder = new TextDecoder(encoding, options);
  for await (const chunk of bytes()) yield decoder.decode(chunk, { stream: true });
  yield decoder.decode();
}
