import sequencer from '@jest/test-sequencer';

const SLOWEST_FIRST = [
  /\/(?:members|long-windows|install)\.chaos\.ts$/u,
  /\/(?:chaos|upgrade|simulation)\/.*\.chaos\.ts$|\.e2e\.ts$|\/(?:kafka|redis)\/[^/]+\.itest\.ts$/u,
  /./u,
];

/**
 * Jest starts the slowest files first, but in a fresh clone it has no times and goes by size. Some kinds of files are
 * short and slow, so they go ahead of the others.
 */
export default class extends (sequencer.default ?? sequencer) {
  sort(tests) {
    const rank = ({ path }) => SLOWEST_FIRST.findIndex((pattern) => pattern.test(path));
    return super.sort(tests).toSorted((a, b) => rank(a) - rank(b));
  }
}
