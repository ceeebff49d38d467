// `{ ...{ a, b }, c }` says no more than `{ a, b, c }`, and hides surplus properties from the type checker.
const MESSAGE = 'Write the members of this literal in its place.';

export const noSpreadLiteral = {
  create: (context) => ({
    SpreadElement(node) {
      const { type } = node.argument;
      if (type === 'ObjectExpression' || type === 'ArrayExpression') context.report({ node, message: MESSAGE });
    },
  }),
};
