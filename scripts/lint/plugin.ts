/** The project's own lint rules. `oxlint.config.ts` says where each one applies. */
import type { ESTree, Plugin, Rule } from '@oxlint/plugins';
import { layers } from './layers.ts';
import { noModuleState } from './no-module-state.ts';

/** A rule that reports each node that matches a selector. */
const banSyntax = (selector: string, message: string): Rule => ({
  create: (context) => ({
    [selector]: (node: ESTree.Node) => context.report({ node, message }),
  }),
});

export default {
  meta: { name: 'local' },
  rules: {
    layers,
    'no-module-state': noModuleState,
    'no-literal-spread': banSyntax(
      ':matches(SpreadElement, JSXSpreadAttribute) > ObjectExpression',
      'Write the fields out. The compiler does not check a spread for unknown fields.',
    ),
    'no-record-deletion': banSyntax(
      'Literal[value=/delete from claims/], TemplateElement[value.raw=/delete from claims/]',
      'Use test/support/records.ts, which waits for the workflow to close.',
    ),
    'no-using': banSyntax(
      'VariableDeclaration[kind=/using/]',
      'Use try and finally. This code also runs in browsers or in the workflow sandbox.',
    ),
  },
} satisfies Plugin;
