import { describe, expect, it } from '@jest/globals';

import { firing, Harness, SENT, START_MS } from './harness.ts';

/** The notifications that one webhook got, each as the states of its alerts. */
function received({ deliveries }: Harness, index = 0): readonly string[] {
  return deliveries
    .filter(({ notification }) => notification.target.index === index)
    .map(({ notification }) =>
      notification.alerts.map(({ labels, resolved }) => `${labels.get('n')} ${resolved ? 'resolved' : 'firing'}`),
    )
    .map((alerts) => alerts.join(', '));
}

// Ticks come at 1 s and then every 20 s.
describe('an alert that resolves between a tick and its notification', () => {
  it.each([
    ['its end passes', START_MS + 23_000],
    ['its resolution arrives', START_MS + 3_600_000],
  ])('is reported as resolved once when %s', async (_, endsAtMs) => {
    const harness = new Harness({ peerTimeoutMs: 5000 });
    const a = await harness.instance({ name: 'a', position: () => 1 });
    const first = firing(harness.time, { alertname: 'X', n: '1' }, { endsAtMs });
    a.put(first);
    a.put(firing(harness.time, { alertname: 'X', n: '2' }, { endsAtMs: START_MS + 35_000 }));
    await harness.run(23_000);
    if (endsAtMs > harness.time.nowMs) a.put({ ...first, endsAtMs: START_MS + 23_000, updatedAtMs: START_MS + 23_000 });
    await harness.run(60_000);

    expect(received(harness)).toEqual(['1 firing, 2 firing', '1 resolved, 2 firing', '2 resolved']);
    expect(a.groups.size).toBe(0);
  });

  it('stays in its group until every integration has had its resolution', async () => {
    const harness = new Harness({
      integrations: 2,
      receiver: ({ instance, notification }) => ({
        afterMs: instance === 'a' && notification.target.index === 1 ? 8000 : 10,
        outcome: SENT,
      }),
    });
    const a = await harness.instance({ name: 'a', position: () => 0 });
    const b = await harness.instance({ name: 'b', position: () => 1 });
    // The second instance decides for the first webhook at 6 s, but for the slow one only at 9 s.
    const alert = firing(harness.time, { alertname: 'X', n: '1' }, { endsAtMs: START_MS + 7000 });
    a.put(alert);
    b.put(alert);
    await harness.run(15_000);
    a.kill();
    expect(received(harness, 0)).toEqual(['1 firing']);
    expect(received(harness, 1)).toEqual(['1 firing', '1 resolved']);
    await harness.run(60_000);

    expect(received(harness, 0)).toEqual(['1 firing', '1 resolved']);
    expect(received(harness, 1)).toEqual(['1 firing', '1 resolved']);
    expect(b.groups.size).toBe(0);
  });
});
