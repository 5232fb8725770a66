/** The packages' public names, as the source has them. Run this file to write them to `exports.txt`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import CORE from '../../../src/saga/entry-points.json' with { type: 'json' };
import { ROOT } from '../../support/build.js';
import { exportsOf } from './exports.js';

export const EXPORT_LIST = join(import.meta.dirname, 'exports.txt');

const coreName = (folder: string): string =>
  folder === 'client' ? '@order-saga/core' : `@order-saga/core/${folder}`;

/** The folder below `src` of each entry point. */
const FOLDERS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(CORE.map((folder) => [coreName(folder), `saga/${folder}`])),
  '@order-saga/client': 'client',
  'order-saga/payment-adapter': 'services/payment/adapter',
};

/** Sorted lines such as "@order-saga/core BoundSaga.restoreRows member internal". */
export function exportLines(): string[] {
  const fileOf = (folder: string): string => join(ROOT, 'src', folder, 'index.ts');
  const program = ts.createProgram(Object.values(FOLDERS).map(fileOf), {
    module: ts.ModuleKind.NodeNext,
    strict: true,
    types: ['node'],
  });
  const lines = Object.entries(FOLDERS).flatMap(([specifier, folder]) =>
    exportsOf(program, fileOf(folder)).map(
      ({ name, kind, tags }) =>
        `${specifier} ${name} ${kind}${tags.includes('internal') ? ' internal' : ''}`,
    ),
  );
  return [...new Set(lines)].sort();
}

if (process.argv[1] === import.meta.filename)
  writeFileSync(EXPORT_LIST, `${exportLines().join('\n')}\n`);
