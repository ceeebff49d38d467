import { expect, test } from '@jest/globals';

import { type AlertsOutcome, findingsOf } from './outcome.ts';
import { GROUP_INTERVAL_MS } from './plan.ts';

const SOUND = { id: 'slow', requests: 3, taken: 1, atOnce: 1, senders: 1, toldAfterMs: 0, requestsByLog: 3 };

test.each<[string, Partial<AlertsOutcome>, string[]]>([
  ['one page', {}, []],
  ['a lost page', { taken: 0 }, ['notified 0 times']],
  ['a doubled page', { taken: 2 }, ['notified 2 times']],
  ['a late page', { toldAfterMs: 2 * GROUP_INTERVAL_MS + 1 }, ['after the fault ended']],
  ['two requests at once', { atOnce: 2 }, ['in flight at once']],
  ['a request that the log lacks', { requestsByLog: 2 }, ['the log lists 2 requests']],
])('the judge of webhooks is right about %s', (_, damage, expected) => {
  expect(findingsOf({ ...SOUND, ...damage })).toEqual(expected.map((text) => expect.stringContaining(text)));
});
