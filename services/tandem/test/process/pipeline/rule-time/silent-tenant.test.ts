import { expect, test } from '@jest/globals';

import { batched, pair, targets } from './pairs.ts';
import { requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

test('the rules of a silent tenant run until its cluster is retired, also after a restart', async () => {
  const queues = pair('c', 0, targets('x', 5, 0), batched).map((queue) => ({ ...queue, tenant: 'shop', until: 60 }));
  const others = pair('other', 0, targets('x', 1, 0), batched).map((queue) => ({ ...queue, until: 3300 }));
  const requests = requestsOf([...queues, ...others]);
  const stage = new Stage({ rules: { gone: 'absent(x)' }, interval: '2m', requests, silentTenantMs: 300_000 });
  const evaluatedSince = async (seconds: number): Promise<boolean> => {
    const points = (await stage.read('rollups')).get('gone') ?? [];
    return [...points].some(([at, value]) => at > seconds && value === 1);
  };
  await stage.run(async () => {
    await stage.passTo(120, 20);
    await stage.passTo(1200, 60);
    await stage.restartAt(1200);
    await stage.passTo(1800, 60);
    expect(await evaluatedSince(1400)).toBe(true);
    await stage.retire('c', 0, 'shop');
    await stage.passTo(3300, 60);
    expect(await evaluatedSince(2800)).toBe(false);
  });
});
