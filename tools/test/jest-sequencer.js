import sequencer from '@jest/test-sequencer';

/**
 * Jest starts the slowest files first, but in a fresh clone it has no times and goes by size. End-to-end files and
 * those of the log's and the leases' servers are short and slow, so they go ahead of the others.
 */
export default class extends (sequencer.default ?? sequencer) {
  sort(tests) {
    const rank = ({ path }) => (/\.e2e\.ts$|\/(?:kafka|redis)\/[^/]+\.itest\.ts$/u.test(path) ? 0 : 1);
    return super.sort(tests).toSorted((a, b) => rank(a) - rank(b));
  }
}
