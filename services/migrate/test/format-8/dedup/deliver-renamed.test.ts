import { expect, test } from '@jest/globals';

import { deliverBacklog } from '../../../src/format-8/dedup/deliver-renamed.ts';
import { oldLog } from '../../support/old-log.ts';

test.each([
  ['ends when nothing is unread', 0, []],
  ['goes on without a consumer that is stuck, and says so', 1, [expect.stringContaining('dedup (1 unread')]],
])('the delivery of a renamed pair’s backlog %s', async (_, unread, warnings) => {
  const old = await oldLog();
  if (unread > 0) await old.log.append([{ topic: 'tandem.samples', partition: 0, key: null, value: Buffer.of(1) }]);
  const events: string[] = [];
  const stop = (): Promise<void> => Promise.resolve(void events.push('stop'));
  const deliver = (): Promise<typeof stop> => {
    events.push('start');
    return Promise.resolve(stop);
  };
  await deliverBacklog(old, { deliver, stallMs: 0 });
  expect(events).toEqual(['start', 'stop']);
  expect(old.reports.slice(1)).toEqual(warnings);
});
