/**
 * An ESLint rule for the modules of the workflow bundle. A worker loads them once for all workflows, so a value that
 * one of them changes would pass from one order to the next.
 */
const MUTATORS =
  /^(?:add|clear|copyWithin|delete|fill|pop|push|reverse|set|shift|sort|splice|unshift)$/;

/** @type {import('eslint').Rule.RuleModule} */
export const noModuleState = {
  meta: {
    type: 'problem',
    messages: {
      shared: 'All workflows share "{{name}}". Keep state inside the workflow function.',
    },
  },
  create: (context) => ({
    Program(program) {
      const { variables } = context.sourceCode.scopeManager.acquire(program, true);
      for (const { name, references } of variables) {
        for (const { identifier, init } of references) {
          if (!init && isChanged(identifier)) {
            context.report({ node: identifier, messageId: 'shared', data: { name } });
          }
        }
      }
    },
    'PropertyDefinition[static=true]:not([readonly=true])'(node) {
      context.report({ node, messageId: 'shared', data: { name: node.key.name } });
    },
  }),
};

/**
 * Whether this use of a value changes it, or a part of it.
 *
 * @param {import('eslint').Rule.Node} node
 * @returns {boolean}
 */
function isChanged(node) {
  const { parent } = node;
  switch (parent.type) {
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
        ? MUTATORS.test(node.property?.name ?? '')
        : parent.arguments[0] === node && parent.callee.property?.name === 'assign';
    default:
      return ['ChainExpression', 'TSAsExpression'].includes(parent.type) && isChanged(parent);
  }
}
