import { group, header } from '../header.ts';
import { FLAG, type HeaderType, TEXT, TIME } from '../types.ts';

const OFFSET_AND_TIME: HeaderType<{ readonly offset: number; readonly timeMs: number }> = {
  name: '`offset:time`',
  parse(text) {
    const [offset, timeMs] = text.split(':').map(Number);
    return offset === undefined || timeMs === undefined ? undefined : { offset, timeMs };
  },
  format: ({ offset, timeMs }) => `${offset}:${timeMs}`,
};

export const ROLLUP_GROUPS = {
  rollup: group('`rollups`', ['rollup'], {
    withheld: header('withheld', FLAG, 'The body has results that senders send too, so it is not forwarded.'),
    lanes: header('lanes', TEXT, 'With `all`, a snapshot is a summary, which repeats the last ones of all clusters.'),
    dueAtMs: header(
      'due-ts',
      TIME,
      'When a snapshot’s evaluation became due, unless it followed an outage or a backlog.',
    ),
    wentBack: header(
      'went-back',
      OFFSET_AND_TIME,
      'On a checkpoint: the records before that offset do not count for any later time.',
    ),
  }),
};
