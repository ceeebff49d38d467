// Each replica scrapes a process of its own under the same labels, as with `localhost:9090`.
import { expect, test } from '@jest/globals';

import { play } from '../play/play.ts';
import { named } from '../play/queries.ts';
import type { Loop, Replica } from '../play/senders.ts';
import { background } from '../play/shapes.ts';

test.each([13.6, 5, 11])('it is not filled after a reset that only one replica saw (phase %d)', async (b) => {
  const secondsOf = (replica: Replica, at: number): number => (replica === 'a' && at > 60 ? at - 20 : at + 55);
  const loop: Loop = {
    labels: { job: 'self', instance: 'localhost:9090' },
    every: 15,
    phases: { a: 13.8, b },
    shows: (replica, at) =>
      replica === 'a' && at > 60 && at < 85 ? 'skipped' : [['cpu_total', {}, Math.round(secondsOf(replica, at))]],
  };
  const { stored, sent } = await play({ seconds: 300, loops: [...background(), loop], stops: { a: [116, 140] } });
  const later = (all: typeof stored): readonly number[] =>
    named(all, 'cpu_total').flatMap(({ at }) => (at > 100 ? at : []));
  expect(later(stored)).toEqual(later(sent.a));
});
