/** Reads the links and headings of the manual, in the checkout or in an installed package. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export interface Link {
  readonly from: string;
  /** From the root of the repository or the package. */
  readonly file: string;
  readonly heading: string | undefined;
}

/** A page's relative links, ignoring code. */
export function linksOf(root: string, from: string): readonly Link[] {
  const text = proseOf(join(root, from)).replaceAll(/`[^`]*`/g, '');
  return [...text.matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].map(
    ([, path = '', heading]) => ({
      from,
      file: path === '' ? from : join(dirname(from), path),
      heading,
    }),
  );
}

/** The links whose file or heading does not exist below `root`. */
export function deadLinks(root: string, links: readonly Link[]): readonly Link[] {
  return links.filter(({ file, heading }) => {
    const path = join(root, file);
    if (file.startsWith('..') || !existsSync(path)) return true;
    return heading !== undefined && !headingsOf(path).includes(heading);
  });
}

/** Checks every page of a package that is installed in a project's folder. */
export function assertNoDeadLinks(project: string, packageName: string): void {
  const root = join(project, 'node_modules', packageName);
  const pages = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.md') && !file.includes('node_modules'),
  );
  const links = pages.flatMap((page) => linksOf(root, page));

  assert.ok(pages.includes('README.md'));
  assert.deepEqual(deadLinks(root, links), []);
}

function proseOf(path: string): string {
  return readFileSync(path, 'utf8').replaceAll(/^```[\s\S]*?^```$/gm, '');
}

/** A page's anchors, as GitHub generates them. A comment in a code block is not a heading. */
export function headingsOf(path: string): readonly string[] {
  return [...proseOf(path).matchAll(/^#{1,6} (.+)$/gm)].map(([, title = '']) =>
    title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .trim()
      .replaceAll(/\s/g, '-'),
  );
}
