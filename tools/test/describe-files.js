import { describe } from '@jest/globals';

/**
 * Loads each test file into a `describe` with its path, so that its hooks apply only to its own tests. A `describe`
 * cannot wait for an import, so its block is opened again afterwards.
 */
export async function describeFiles(files) {
  // jest-environment.js sets this.
  const state = globalThis[Symbol.for('tandem.jestState')];
  const root = state.currentDescribeBlock;
  for (const file of files) {
    describe(file, () => undefined);
    const block = root.children.at(-1);
    state.currentDescribeBlock = block;
    await import(`../../${file}`);
    state.currentDescribeBlock = root;
    if (block.children.length === 0) throw new Error(`${file} has no tests`);
  }
}
