import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { ENTRY_POINTS } from '../../../scripts/entry-points.ts';
import { ROOT } from '../../support/build.ts';
import { deadLinks, headingsOf, linksOf } from '../../support/markdown.ts';
import type { Link } from '../../support/markdown.ts';
import { filesBelow } from '../../support/repository.ts';

/** Keeps pages with pictures fast on a slow connection. */
const MAX_PICTURE_BYTES = 160_000;

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const DOCUMENTS = namesIn('docs', '.md');
const OTHER_PAGES = ['examples', 'hammer']
  .flatMap(filesBelow)
  .filter((file) => file.endsWith('.md'));
const PAGES = [
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'INTERNALS.md',
  'SECURITY.md',
  'test/README.md',
  'bench/README.md',
  ...DOCUMENTS,
  ...OTHER_PAGES,
];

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

describe('the documents:', () => {
  const links = PAGES.flatMap((page) => linksOf(ROOT, page));

  it('every link points to an existing file and heading', () => {
    assert.ok(links.filter(({ heading }) => heading !== undefined).length > 50);
    assert.deepEqual(deadLinks(ROOT, links), []);
  });

  it('no page of the manual has a heading twice', () => {
    const repeated = DOCUMENTS.flatMap((page) =>
      headingsOf(join(ROOT, page))
        .filter((heading, index, all) => all.indexOf(heading) < index)
        .map((heading) => `${page}#${heading}`),
    );

    assert.deepEqual(repeated, []);
  });

  it('every page and heading that the product mentions exists', () => {
    const mentions = [...PRODUCT, ...DOCUMENTS].flatMap(filesAt).flatMap(mentionsOf);

    assert.ok(mentions.filter(({ heading }) => heading !== undefined).length > 10);
    assert.deepEqual(deadLinks(ROOT, mentions), []);
  });

  it('every source path that they name exists', () => {
    const paths = PAGES.flatMap(
      (page) => read(page).match(/(?<=`)(?:src|test|scripts|hammer)\/[\w./-]+(?=`)/g) ?? [],
    );

    assert.ok(paths.length > 20);
    assert.deepEqual(
      paths.filter((path) => !existsSync(join(ROOT, path))),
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
