import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { ENTRY_POINTS } from '../../../scripts/entry-points.js';
import { ROOT } from '../../support/build.js';

/** Keeps pages with pictures fast on a slow connection. */
const MAX_PICTURE_BYTES = 160_000;

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const DOCUMENTS = namesIn('docs', '.md');
const PAGES = ['README.md', 'CHANGELOG.md', ...DOCUMENTS];

/** The library's tarball contains these two pages and no others. */
const SHIPPED = ['docs/library.md', 'docs/tutorial.md'];

/** Files and folders whose messages and comments send the reader to the manual. */
const PRODUCT = [
  'src',
  'bin',
  'grafana',
  'deploy',
  'examples',
  '.env.example',
  'docker-compose.yml',
];

interface Link {
  readonly from: string;
  /** From the root of the repository. */
  readonly file: string;
  readonly heading: string | undefined;
}

describe('the documents:', () => {
  const links = PAGES.flatMap(linksOf);

  it('every link points to an existing file', () => {
    assert.ok(links.length > 50);
    assert.deepEqual(
      links.filter(({ file }) => !existsSync(join(ROOT, file))),
      [],
    );
  });

  it('every link to a heading points to an existing one', () => {
    const toHeadings = links.filter(
      ({ file, heading }) => heading !== undefined && existsSync(join(ROOT, file)),
    );

    assert.ok(toHeadings.length > 5);
    assert.deepEqual(
      toHeadings.filter(({ file, heading = '' }) => !headingsOf(file).includes(heading)),
      [],
    );
  });

  it('every page and heading that the product mentions exists', () => {
    const mentions = [...PRODUCT, ...SHIPPED].flatMap(filesAt).flatMap(mentionsOf);

    assert.ok(mentions.filter(({ heading }) => heading !== undefined).length > 10);
    assert.deepEqual(
      mentions.filter(
        ({ file, heading }) =>
          !existsSync(join(ROOT, file)) ||
          (heading !== undefined && !headingsOf(file).includes(heading)),
      ),
      [],
    );
  });

  it("the pages in the library's tarball link only to each other", () => {
    const shipped = SHIPPED.flatMap(linksOf);

    assert.ok(shipped.length > 0);
    assert.deepEqual(
      shipped.filter(({ file }) => !SHIPPED.includes(file)),
      [],
    );
  });

  it('the README links to every page, and the pages show every picture', () => {
    const fromReadme = links.filter(({ from }) => from === 'README.md').map(({ file }) => file);
    const shown = links.map(({ file }) => file);
    const pictures = namesIn('docs/pictures', '.png');

    assert.ok(DOCUMENTS.length >= 10 && pictures.length > 0);
    assert.deepEqual(
      DOCUMENTS.filter((file) => !fromReadme.includes(file)),
      [],
    );
    assert.deepEqual(
      pictures.filter((file) => !shown.includes(file)),
      [],
    );
  });

  it('every image entry point that they mention has a source file', () => {
    const programs = PAGES.flatMap((page) =>
      [...read(page).matchAll(/`node dist\/([a-z/-]+\.js)`/g)].map(([, name = '']) => name),
    );

    assert.ok(programs.length >= 3);
    assert.deepEqual(
      programs.filter(
        (file) =>
          !(file in ENTRY_POINTS) && !existsSync(join(ROOT, 'src', file.replace(/js$/, 'ts'))),
      ),
      [],
    );
  });

  it(`no picture has more than ${MAX_PICTURE_BYTES} bytes`, () => {
    const large = namesIn('docs/pictures', '.png').filter(
      (file) => statSync(join(ROOT, file)).size > MAX_PICTURE_BYTES,
    );

    assert.deepEqual(large, []);
  });
});

function namesIn(folder: string, end: string): readonly string[] {
  return readdirSync(join(ROOT, folder))
    .filter((name) => name.endsWith(end))
    .map((name) => `${folder}/${name}`);
}

function proseOf(file: string): string {
  return read(file).replaceAll(/^```[\s\S]*?^```$/gm, '');
}

/** A page's links into the repository, ignoring code. */
function linksOf(from: string): readonly Link[] {
  const text = proseOf(from).replaceAll(/`[^`\n]*`/g, '');
  return [...text.matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].map(
    ([, path = '', heading]) => ({
      from,
      file: path === '' ? from : normalize(join(dirname(from), path)),
      heading,
    }),
  );
}

/** The file itself, or all files below a folder. An example may have been installed and built in place. */
function filesAt(path: string): readonly string[] {
  if (!statSync(join(ROOT, path)).isDirectory()) return [path];
  return readdirSync(join(ROOT, path))
    .filter((name) => name !== 'node_modules' && name !== 'dist')
    .flatMap((name) => filesAt(`${path}/${name}`));
}

/** Every path into `docs/` that a file mentions, with its anchor. */
function mentionsOf(from: string): readonly Link[] {
  return [...read(from).matchAll(/\b(docs\/[\w/-]+\.(?:md|png|svg))(?:#([\w-]+))?/g)].map(
    ([, file = '', heading]) => ({ from, file, heading }),
  );
}

/**
 * A page's heading anchors, as GitHub generates them. A comment in a code block is not a heading.
 */
function headingsOf(file: string): readonly string[] {
  return [...proseOf(file).matchAll(/^#{1,6} (.+)$/gm)].map(([, title = '']) =>
    title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .trim()
      .replaceAll(/\s/g, '-'),
  );
}
