/** Lists what an entry point offers, from its declaration file. */
import ts from 'typescript';

export interface Export {
  readonly kind: 'value' | 'type' | 'member';
  /** A member's name follows that of its type, as in `BoundSaga.submit`. */
  readonly name: string;
}

/** A dependency's members, such as those that an error inherits, are not ours to keep. */
const DEPENDENCY = /\/node_modules\/(?!@?order-saga\/)/;

export function exportsOf(program: ts.Program, file: string): Export[] {
  const checker = program.getTypeChecker();
  const source = program.getSourceFile(file);
  const module = source && checker.getSymbolAtLocation(source);
  return (module ? checker.getExportsOfModule(module) : []).flatMap((symbol) => {
    const target = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    if (checker.isUnknownSymbol(target)) return [];
    const { name } = symbol;
    const isTypeOnly = symbol.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration) === true;
    const found: Export[] = [];
    if (target.flags & ts.SymbolFlags.Value && !isTypeOnly) {
      found.push({ kind: 'value', name });
    }
    if (target.flags & ts.SymbolFlags.Type) {
      const members = membersOf(checker.getDeclaredTypeOfSymbol(target));
      found.push({ kind: 'type', name });
      for (const member of members) {
        found.push({ kind: 'member', name: `${name}.${member.name}` });
      }
    }
    return found;
  });

  function membersOf(type: ts.Type): ts.Symbol[] {
    if (type.isUnion()) return type.types.flatMap(membersOf);
    const isOurs = (node: ts.Declaration): boolean =>
      !DEPENDENCY.test(node.getSourceFile().fileName) &&
      !(ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private);
    return checker
      .getPropertiesOfType(type)
      .filter(
        ({ name, declarations }) => /^[a-z]/i.test(name) && (declarations?.some(isOurs) ?? true),
      );
  }
}
