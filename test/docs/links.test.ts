import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ENTRY_POINTS } from '../../src/tools/build/entry-points.js';

/** 160 kB: a page of pictures is still read on a train. */
const MAX_PICTURE_BYTES = 160_000;

const root = fileURLToPath(new URL('../..', import.meta.url));
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const DOCUMENTS = namesIn('docs', '.md');
const PAGES = ['README.md', ...DOCUMENTS];

interface Link {
  readonly from: string;
  /** From the root of the repository. */
  readonly file: string;
  readonly heading: string | undefined;
}

describe('the documents:', () => {
  const links = PAGES.flatMap(linksOf);

  it('every link leads to a file that is there', () => {
    assert.ok(links.length > 50);
    assert.deepEqual(
      links.filter(({ file }) => !existsSync(join(root, file))),
      [],
    );
  });

  it('every link to a heading finds it', () => {
    const toHeadings = links.filter(({ heading }) => heading !== undefined);

    assert.ok(toHeadings.length > 5);
    assert.deepEqual(
      toHeadings.filter(({ file, heading = '' }) => !headingsOf(file).includes(heading)),
      [],
    );
  });

  it('the README leads to every one of them, and they show every picture', () => {
    const fromReadme = links.filter(({ from }) => from === 'README.md').map(({ file }) => file);
    const shown = links.map(({ file }) => file);
    const pictures = namesIn('docs/pictures', '.png');

    assert.ok(DOCUMENTS.length > 10 && pictures.length >= 4);
    assert.deepEqual(
      DOCUMENTS.filter((file) => !fromReadme.includes(file)),
      [],
    );
    assert.deepEqual(
      pictures.filter((file) => !shown.includes(file)),
      [],
    );
  });

  it('every program of the image that they name is built from a source', () => {
    const programs = PAGES.flatMap((page) =>
      [...read(page).matchAll(/`node dist\/([a-z/-]+\.js)`/g)].map(([, name = '']) => name),
    );

    assert.ok(programs.length >= 3);
    assert.deepEqual(
      programs.filter(
        (file) =>
          !(file in ENTRY_POINTS) && !existsSync(join(root, 'src', file.replace(/js$/, 'ts'))),
      ),
      [],
    );
  });

  it(`no picture has more than ${MAX_PICTURE_BYTES} bytes`, () => {
    const large = namesIn('docs/pictures', '.png').filter(
      (file) => statSync(join(root, file)).size > MAX_PICTURE_BYTES,
    );

    assert.deepEqual(large, []);
  });
});

function namesIn(folder: string, end: string): readonly string[] {
  return readdirSync(join(root, folder))
    .filter((name) => name.endsWith(end))
    .map((name) => `${folder}/${name}`);
}

/** The links of a page to what is in the repository, whatever is written as code left out. */
function linksOf(from: string): readonly Link[] {
  const text = read(from)
    .replaceAll(/^```[\s\S]*?^```$/gm, '')
    .replaceAll(/`[^`\n]*`/g, '');
  return [...text.matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].map(
    ([, path = '', heading]) => ({
      from,
      file: path === '' ? from : normalize(join(dirname(from), path)),
      heading,
    }),
  );
}

/** As GitHub names the headings of a page. */
function headingsOf(file: string): readonly string[] {
  return [...read(file).matchAll(/^#{1,6} (.+)$/gm)].map(([, title = '']) =>
    title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .trim()
      .replaceAll(/\s/g, '-'),
  );
}
