/**
 * The lint rule for the modules of the workflow bundle. A worker loads them once for all workflows, so a value that
 * one of them changes would pass from one order to the next.
 */
import type { ESTree, Rule } from '@oxlint/plugins';

const MUTATORS =
  /^(?:add|clear|copyWithin|delete|fill|pop|push|reverse|set|shift|sort|splice|unshift)$/;

export const noModuleState: Rule = {
  meta: {
    type: 'problem',
    messages: {
      shared: 'All workflows share "{{name}}". Keep state inside the workflow function.',
    },
  },
  create: (context) => ({
    Program(program) {
      const variables = context.sourceCode.scopeManager.acquire(program, true)?.variables ?? [];
      for (const { name, references } of variables) {
        for (const { identifier, init } of references) {
          if (!init && isChanged(identifier)) {
            context.report({ node: identifier, messageId: 'shared', data: { name } });
          }
        }
      }
    },
    PropertyDefinition(node) {
      if (!node.static || node.readonly) return;
      const name = context.sourceCode.getText(node.key);
      context.report({ node, messageId: 'shared', data: { name } });
    },
  }),
};

/** Whether this use of a value changes it, or a part of it. */
function isChanged(node: ESTree.Node): boolean {
  const { parent } = node;
  switch (parent?.type) {
    case 'AssignmentExpression':
      return parent.left === node;
    case 'UpdateExpression':
      return true;
    case 'UnaryExpression':
      return parent.operator === 'delete';
    case 'MemberExpression':
      return parent.object === node && isChanged(parent);
    case 'CallExpression':
      return parent.callee === node
        ? MUTATORS.test(methodOf(node))
        : parent.arguments[0] === node && methodOf(parent.callee) === 'assign';
    case 'ChainExpression':
    case 'TSAsExpression':
      return isChanged(parent);
    default:
      return false;
  }
}

const methodOf = (callee: ESTree.Node): string =>
  callee.type === 'MemberExpression' && callee.property.type === 'Identifier'
    ? callee.property.name
    : '';
