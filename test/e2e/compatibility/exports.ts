/** Lists what an entry point offers, from its declaration file. */
import { getCombinedModifierFlags, isTypeOnlyImportOrExportDeclaration } from 'typescript/ast';
import type { Declaration } from 'typescript/ast';
import { ModifierFlags, SymbolFlags } from 'typescript/sync';
import type * as ts from 'typescript/sync';

export interface Export {
  readonly kind: 'value' | 'type' | 'member';
  /** A member's name follows that of its type, as in `BoundSaga.submit`. */
  readonly name: string;
}

/** A dependency's members, such as those that an error inherits, are not ours to keep. */
const DEPENDENCY = /\/node_modules\/(?!@?order-saga\/)/;

export function exportsOf(program: ts.Program, file: string): Export[] {
  const { checker } = program.getProject();
  const source = program.getSourceFile(file);
  const module = source && checker.getSymbolAtLocation(source);
  return (module ? checker.getExportsOfModule(module) : []).flatMap((symbol) => {
    const target = symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    if (checker.isUnknownSymbol(target)) return [];
    const { name } = symbol;
    const isTypeOnly = declarationsOf(symbol).some(isTypeOnlyImportOrExportDeclaration);
    const found: Export[] = [];
    if (target.flags & SymbolFlags.Value && !isTypeOnly) {
      found.push({ kind: 'value', name });
    }
    if (target.flags & SymbolFlags.Type) {
      const members = membersOf(checker.getDeclaredTypeOfSymbol(target));
      found.push({ kind: 'type', name });
      for (const member of members) {
        found.push({ kind: 'member', name: `${name}.${member.name}` });
      }
    }
    return found;
  });

  function membersOf(type: ts.Type): ts.Symbol[] {
    if (type.isUnionType()) return type.getTypes().flatMap(membersOf);
    return checker.getPropertiesOfType(type).filter((member) => {
      const declarations = declarationsOf(member);
      return (
        /^[a-z]/i.test(member.name) && (declarations.length === 0 || declarations.some(isOurs))
      );
    });
  }

  function declarationsOf({ declarations }: ts.Symbol): Declaration[] {
    return declarations.flatMap((handle) => handle.resolve(program.getProject()) ?? []);
  }
}

const isOurs = (node: Declaration): boolean =>
  !DEPENDENCY.test(node.getSourceFile().fileName) &&
  !(getCombinedModifierFlags(node) & ModifierFlags.Private);
