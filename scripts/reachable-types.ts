/** The compiler declares every export of every file. A user needs only what the entry points lead to. */
import { rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import * as ts from 'typescript/ast';
import { API, ModuleKind, SymbolFlags } from 'typescript/sync';

/** Removes each declaration that no entry point reaches, and each file that is then empty. */
export function keepOnlyReachableTypes(entries: readonly string[], files: readonly string[]): void {
  using compiler = new API();
  const program = compiler.createProgram(files, {
    module: ModuleKind.NodeNext,
    noResolve: true,
    noLib: true,
  });
  const { checker } = program.getProject();
  const sources = files.flatMap((file) => program.getSourceFile(file) ?? []);
  /** Statements, and the single names of imports and exports. */
  const reached = new Set<ts.Node>();

  for (const { fileName, statements } of sources) {
    if (entries.includes(resolve(fileName))) statements.forEach(reach);
  }
  for (const source of sources) {
    const text = source.statements.map(keptText).join('');
    // Without an empty export, a declaration file exports all of its names.
    if (text === '') rmSync(source.fileName);
    else writeFileSync(source.fileName, `${text.trim()}\nexport {};\n`);
  }

  function reach(node: ts.Node): void {
    if (reached.has(node)) return;
    reached.add(node);
    followNames(node);
  }

  function followNames(node: ts.Node): void {
    node.forEachChild(followNames);
    const symbol = ts.isIdentifier(node) ? checker.getSymbolAtLocation(node) : undefined;
    if (symbol === undefined) return;
    const isAlias = (symbol.flags & SymbolFlags.Alias) !== 0;
    const target = isAlias ? checker.getImmediateAliasedSymbol(symbol) : undefined;
    for (const declaration of [symbol, target].flatMap((one) => one?.declarations ?? [])) {
      const unit = ts.findAncestor(
        declaration.resolve(),
        (one) => isSpecifier(one) || isTopLevel(one),
      );
      if (unit !== undefined) reach(unit);
    }
  }

  function keptText(statement: ts.Statement): string {
    if (!ts.isImportDeclaration(statement) && !ts.isExportDeclaration(statement)) {
      return reached.has(statement) ? statement.getFullText() : '';
    }
    const list = ts.isImportDeclaration(statement)
      ? statement.importClause?.namedBindings
      : statement.exportClause;
    if (list === undefined || !('elements' in list)) {
      return reached.has(statement) || exportsReached(statement) ? `\n${statement.getText()}` : '';
    }
    const names = list.elements.flatMap((name) => (reached.has(name) ? name.getText() : []));
    return names.length === 0
      ? ''
      : `\n${statement.getText().replace(list.getText(), `{ ${names.join(', ')} }`)}`;
  }

  /** Whether this is an `export *` from a file that stays. */
  function exportsReached(statement: ts.Statement): boolean {
    const from = ts.isExportDeclaration(statement) ? statement.moduleSpecifier : undefined;
    const file =
      from && checker.getSymbolAtLocation(from)?.valueDeclaration?.resolve()?.getSourceFile();
    return file?.statements.some((one) => reached.has(one)) ?? false;
  }
}

const isSpecifier = (node: ts.Node): boolean =>
  ts.isImportSpecifier(node) || ts.isExportSpecifier(node);

const isTopLevel = (node: ts.Node): boolean =>
  !ts.isSourceFile(node) && ts.isSourceFile(node.parent);
