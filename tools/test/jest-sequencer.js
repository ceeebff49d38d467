import sequencer from '@jest/test-sequencer';

/** The longest files of the lane `chaos`. Those that mostly wait go first, beside the containers. */
const LONGEST = [
  'install/install',
  'alerting/agents',
  'outages/kafka-access',
  'chaos/outages',
  'outages/broker',
  'aggregates/aggregates',
  'chaos/members',
  'chaos/alerts-kafka',
  'paging/paging',
  'upgrade/pair',
  'upgrade/replacement',
  'upgrade/stored-eb306fb6',
  'topics/deletions',
];

const SLOWEST_FIRST = [
  ...LONGEST.map((name) => new RegExp(`/${name}\\.chaos\\.ts$`, 'u')),
  /\.(?:chaos|release)\.ts$/u,
  /\.e2e\.ts$|\/(?:kafka|redis)\/[^/]+\.itest\.ts$/u,
  // These batches of unit files run whole services.
  /\/services-dedup-\d+\.test\.ts$/u,
  /\/services-(?:tandem|rollup|forward)-\d+\.test\.ts$/u,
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
