import { AGGREGATE_PERIODS } from '../aggregate-periods.ts';
import { group, header } from '../header.ts';
import { COUNT, FLAG, TEXT, TIME } from '../types.ts';

export const ROLLUP_GROUPS = {
  rollup: group('`partials` and `rollups`', ['rollup'], {
    piece: header(
      'piece',
      TEXT,
      'Its number among the records of a share, from 0. A `+` says that other tenants or clusters came before.',
    ),
    dueAtMs: header('due-ts', TIME, 'When the evaluation became due, unless it followed an outage or a backlog.'),
    lanes: header(
      'lanes',
      TEXT,
      'The tenants or clusters that are behind, in JSON. On a snapshot, that it repeats all clusters.',
    ),
    lost: header('lost', TEXT, 'The times whose samples the evaluation would read and the log has lost, in JSON.'),
    waits: header('waits', TEXT, 'Why lanes are more than an interval behind, in JSON.'),
    withheld: header('withheld', FLAG, 'The body has results that senders send too, so it is not forwarded.'),
  }),
  // The headers that rollup alone reads are with its checkpoint.
  progress: group('Progress in `rollups`', ['rollup'], {
    aggregated: header(
      'aggregated',
      AGGREGATE_PERIODS,
      'The series and times for which a rollup before 0.5.0 has computed a store’s aggregates. Rollup closes and repeats it.',
    ),
  }),
  windowIndex: group('Parts in `window-index`', ['rollup'], {
    partBytes: header('part-bytes', COUNT, 'The size of the part’s values in `windows`.'),
    save: header(
      'save',
      TEXT,
      'The selectors and the offsets of `deduped` whose samples a part of the stage `saved` has, in JSON.',
    ),
  }),
  ruleSets: group('Sets in `rule-sets`', ['rollup'], {
    storedNames: header('stored-names', TEXT, 'The names that its renamed groups keep in the log, in JSON.'),
  }),
};
