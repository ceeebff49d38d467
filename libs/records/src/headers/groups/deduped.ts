import { group, header } from '../header.ts';
import { MERGE_REASONS } from '../merge-reasons.ts';
import { FLAG, integerFrom, keyIn, NUMBER, TEXT, TIME } from '../types.ts';

export const DEDUPED_GROUPS = {
  source: group('A body in `deduped` or `rollups`', ['dedup', 'rollup'], {
    epoch: header(
      'epoch',
      integerFrom(0),
      'The epoch of the election that admitted it, or 0 if its name has none. It is set exactly when `cluster` is.',
    ),
    sourcePartition: header('source-partition', NUMBER, 'The partition of the record that it was made from.'),
    sourceOffset: header('source-offset', NUMBER, 'The offset of that record. All parts of a split body share it.'),
  }),
  deduped: group('A body in `deduped`', ['dedup'], {
    highTimestampMs: header(
      'high-ts',
      TIME,
      'The newest sample of the partition’s earlier records. Nothing newer can repeat one of them.',
    ),
    fill: header('fill', NUMBER, 'The offset in `samples` at which it was emitted, unless it passed on arrival.'),
    reason: header('reason', keyIn(MERGE_REASONS), 'Why its samples were emitted, if they did not pass on arrival.'),
    watermarkMs: header(
      'watermark',
      TIME,
      'The partition’s latest watermark. A record of the kind `watermark` has no value, and may tell of a cluster or a loss.',
    ),
    retired: header(
      'retired',
      TEXT,
      'On a barrier or a repeat of the latest watermark, the `tenant/cluster` that an operator has retired.',
    ),
    noSender: header(
      'no-sender',
      TEXT,
      'A `tenant/cluster` that no pair calls itself by. It is on its guests, on a barrier, or on a repeat of the latest watermark.',
    ),
    lostUntilMs: header(
      'lost-until-ts',
      TIME,
      'On a repeat of the latest watermark, the log time before which unread records of `samples` were gone.',
    ),
    ownWatermarkMs: header(
      'own-watermark',
      TIME,
      'The watermark of its key alone, while other keys hold that of the partition back.',
    ),
    heldFromMs: header('held-ts', TIME, 'The oldest sample of a new or returning series of its key that still waits.'),
    behindMs: header('behind-ts', TIME, 'How far the in-order samples of a key with a backlog are complete.'),
    backlogEnds: header(
      'backlog-ends',
      FLAG,
      'Its key is behind, but has reached the present. It is live again unless another record follows within 6 s.',
    ),
    outOfOrder: header(
      'out-of-order',
      FLAG,
      'Each sample is older than the last one of its series, and was not emitted before. A record with `future` has it too.',
    ),
  }),
};
