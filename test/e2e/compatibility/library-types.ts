/** Reads a project's installed packages with the TypeScript compiler, as its editor would. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { API, flattenDiagnosticMessage, ModuleKind, ScriptTarget } from 'typescript/sync';
import { ROOT } from '../../support/build.ts';
import { addPackage, libraryProject } from '../upgrade/library-project.ts';
import type { LibraryProject } from '../upgrade/library-project.ts';
import { exportsOf } from './exports.ts';
import type { Export } from './exports.ts';

const PACKAGES = ['@order-saga/core', '@order-saga/client', 'order-saga'];

export interface PackageExport extends Export {
  /** Such as "@order-saga/core/postgres exports the value migrate". */
  readonly fact: string;
}

export interface LibraryTypes {
  readonly exports: readonly PackageExport[];
  /** The compile errors in the packages' declaration files, where an unresolved type silently becomes `any`. */
  readonly packageErrors: readonly string[];
  /** The compile errors in the project's own files. */
  readonly errors: readonly string[];
}

/** A project that has this build's three packages. */
export async function projectWithPackages(): Promise<LibraryProject> {
  const project = await libraryProject(ROOT);
  await addPackage(project.folder, ROOT, 'client');
  return project;
}

/** @param folder a project whose own files are all `.ts` files outside `node_modules`. */
export function libraryTypes(folder: string): LibraryTypes {
  const entries = PACKAGES.filter((name) => existsSync(join(folder, 'node_modules', name))).flatMap(
    (name) => entryPointsOf(folder, name),
  );
  const own = globSync('**/*.ts', { cwd: folder, exclude: ['**/node_modules'] }).map((file) =>
    join(folder, file),
  );
  using compiler = new API({ cwd: folder });
  const program = compiler.createProgram([...own, ...entries.map(({ file }) => file)], {
    module: ModuleKind.NodeNext,
    target: ScriptTarget.ES2025,
    types: ['node'],
    typeRoots: [join(dirname(folder), 'node_modules/@types')],
    strict: true,
    noEmit: true,
    allowImportingTsExtensions: true,
  });
  const errorsIn = (file: string): string[] =>
    [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)].map(
      (error) => `${relative(folder, file)}: ${flattenDiagnosticMessage(error, ' ')}`,
    );
  const packed = program
    .getSourceFileNames()
    .filter((file) => PACKAGES.some((name) => file.includes(`/node_modules/${name}/dist/`)));
  const exports = entries.flatMap(({ specifier, file }) =>
    exportsOf(program, file).map((one) => ({
      ...one,
      fact: `${specifier} exports the ${one.kind} ${one.name}`,
    })),
  );
  return {
    exports,
    packageErrors: packed.flatMap(errorsIn),
    errors: own.flatMap(errorsIn),
  };
}

function entryPointsOf(folder: string, name: string): { specifier: string; file: string }[] {
  const root = join(folder, 'node_modules', name);
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    exports: Record<string, string | { types: string } | { import: { types: string } }>;
  };
  return Object.entries(manifest.exports).flatMap(([subpath, target]) =>
    typeof target === 'string'
      ? []
      : [
          {
            specifier: name + subpath.slice(1),
            file: join(root, ('import' in target ? target.import : target).types),
          },
        ],
  );
}
