/** Stops at lines of `.ts` files as an editor's debugger does, through the inspector protocol and the source maps. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import type { SourceMapPayload } from 'node:module';
import { until } from './until.ts';

interface Message {
  readonly id?: number;
  readonly method?: string;
  readonly result: { breakpointId: string };
  readonly params: {
    url: string;
    sourceMapURL?: string;
    endLine: number;
    hitBreakpoints?: string[];
  };
}

/** @param lines by file name, from 0. @returns the files in which the process has stopped so far. It resumes at once. */
export async function attachDebugger(port: number, lines: Readonly<Record<string, number>>) {
  const list = () => fetch(`http://127.0.0.1:${port}/json`);
  await until(() =>
    list().then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  const [target] = (await (await list()).json()) as [{ webSocketDebuggerUrl: string }];
  const socket = new WebSocket(target.webSocketDebuggerUrl);
  const replies: ((message: Message) => void)[] = [];
  const breakpoints = new Map<string, string>();
  const scripts = new Map<string, Promise<void>>();
  const hits = new Set<string>();
  const call = (method: string, params = {}) =>
    new Promise<Message>((resolve) =>
      socket.send(JSON.stringify({ id: replies.push(resolve), method, params })),
    );

  async function setBreakpoints(script: Message['params']) {
    const { url, sourceMapURL } = script;
    if (url.includes('node_modules')) return;
    // Node runs a `.ts` file without a map, because stripping its types moves nothing.
    const map = sourceMapURL ? mapAt(sourceMapURL, url) : undefined;
    for (const [file, line] of Object.entries(lines)) {
      if (!(map?.sources ?? [url]).some((source) => source?.endsWith(file))) continue;
      const place = map
        ? placeOf(new SourceMap(map), script.endLine, file, line)
        : { lineNumber: line };
      const { result } = await call('Debugger.setBreakpointByUrl', { url, ...place });
      breakpoints.set(result.breakpointId, file);
    }
  }

  socket.addEventListener('message', ({ data }) => {
    const message = JSON.parse(String(data)) as Message;
    const { id, method, params } = message;
    if (id !== undefined) replies[id - 1]!(message);
    if (method === 'Debugger.scriptParsed' && !scripts.has(params.url))
      scripts.set(params.url, setBreakpoints(params));
    if (method !== 'Debugger.paused') return;
    for (const hit of params.hitBreakpoints ?? []) hits.add(breakpoints.get(hit)!);
    void call('Debugger.resume');
  });
  await once(socket, 'open');
  await call('Debugger.enable');
  await Promise.all(scripts.values());
  await call('Runtime.runIfWaitingForDebugger');
  return { hits, detach: () => socket.close() };
}

function mapAt(sourceMapUrl: string, scriptUrl: string): SourceMapPayload {
  const text = sourceMapUrl.startsWith('data:')
    ? Buffer.from(sourceMapUrl.split(',')[1]!, 'base64')
    : readFileSync(new URL(sourceMapUrl, scriptUrl));
  return JSON.parse(text.toString()) as SourceMapPayload;
}

/** Node's source maps lead only from the generated code to its source, so this walks each line from its end. */
function placeOf(map: SourceMap, endLine: number, file: string, line: number) {
  for (let lineNumber = 0; lineNumber <= endLine; lineNumber += 1) {
    let columnNumber: number | undefined;
    let entry = map.findEntry(lineNumber, Infinity);
    while ('generatedLine' in entry && entry.generatedLine === lineNumber) {
      if (entry.originalLine === line && entry.originalSource.endsWith(file))
        columnNumber = entry.generatedColumn;
      entry = map.findEntry(lineNumber, entry.generatedColumn - 1);
    }
    if (columnNumber !== undefined) return { lineNumber, columnNumber };
  }
  throw new Error(`No code comes from line ${line + 1} of ${file}.`);
}
