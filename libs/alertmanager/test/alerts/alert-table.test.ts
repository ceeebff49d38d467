import { expect, test } from '@jest/globals';

import { AlertTable } from '../../src/alerts/alert-table.ts';
import { type Alert, mergeOrReplace } from '../../src/alerts/alert.ts';
import { alert } from '../fixtures.ts';

/** In minutes. A record reaches the log when it is posted, unless it says otherwise. */
type Post = readonly [posted: number, start: number, end: number, appended?: number];

const MINUTE = 60_000;

function alertOf([posted, start, end]: Post): Alert {
  return alert({ a: 'b' }, { updatedAtMs: posted * MINUTE, startsAtMs: start * MINUTE, endsAtMs: end * MINUTE });
}

/** An Alertmanager gets all posts in their order. */
function plainly(posts: readonly Post[]): Alert | undefined {
  let stored: Alert | undefined;
  for (const post of posts.toSorted(([a], [b]) => a - b).map(alertOf))
    stored = mergeOrReplace(stored, post, post.updatedAtMs);
  return stored;
}

// prettier-ignore
test.each<[string, Post, readonly Post[]]>([
  ['an earlier episode', [20, 20, 30], [[1, 1, 11], [2, 1, 2]]],
  ['an earlier episode that was to last beyond it', [20, 20, 30], [[1, 1, 900], [2, 1, 2]]],
  ['an earlier episode with the same times', [20, 1, 900], [[1, 1, 900], [2, 1, 2]]],
  ['the episode that it ends', [20, 1, 20], [[1, 1, 900], [2, 1, 901]]],
  ['an earlier and a later post, both delayed', [20, 1, 20], [[19, 1, 40, 25], [21, 1, 41, 25]]],
  ['a later end', [20, 1, 40], [[19, 1, 39], [21, 1, 21]]],
])('a post that waits for the log counts at its own time when the instance reads %s', (_name, own, records) => {
  const table = new AlertTable();
  table.received('x', alertOf(own), own[0] * MINUTE);
  for (const record of records) table.apply('x', alertOf(record), (record[3] ?? record[0]) * MINUTE);
  const { startsAtMs, endsAtMs } = plainly([own, ...records]) ?? {};
  expect(table.get('x')).toMatchObject({ startsAtMs, endsAtMs });

  const waiting = table.pending('x');
  if (waiting !== undefined) table.apply('x', waiting, 26 * MINUTE);
  expect(table.get('x')).toMatchObject({ startsAtMs, endsAtMs });
  expect(table.pending('x')).toBeUndefined();
});
