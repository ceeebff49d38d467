import { expect, test } from '@jest/globals';
import { MemoryLog } from '@tandem/log/memory';

import { publishAlerts, RULES_SOURCE } from '../../src/index.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const IDS = 300;

/** Writes alerts that last a minute, as the notifier of rules does. */
async function publish(world: SimulatedCluster, alertname: string, count: number): Promise<void> {
  const { nowMs } = world.time;
  const alerts = Array.from({ length: count }, (_, id) => ({
    labels: new Map(Object.entries({ alertname, id: `${nowMs}-${id}` })),
    annotations: new Map<string, string>(),
    generatorUrl: '',
    startsAtMs: nowMs,
    endsAtMs: nowMs + 60_000,
  }));
  const settings = { resolveTimeoutMs: 0, mode: 'default', dropLabels: new Set<string>() } as const;
  const place = { log: new MemoryLog(world.storage), topic: 'alerts', cluster: 'main', source: RULES_SOURCE };
  await publishAlerts(alerts, { ...place, settings, nowMs });
}

test('a start drops and counts the alerts of a rule that do not fit, pages for the others, and gets its room back', async () => {
  const world = new SimulatedCluster({ settings: { alertsGcIntervalMs: 30_000 }, heartbeatMs: 5000 });
  const takeSizes = (): readonly number[] =>
    world.deliveries.splice(0).map(({ notification }) => notification.alerts.length);
  await publish(world, 'Each', IDS);
  await publish(world, 'Down', 1);
  const { metrics } = world.start({ name: 'a', budgetBytes: 500_000 });
  await world.run(10_000);
  const [down, each = 0] = takeSizes().toSorted((a, b) => a - b);
  expect(down).toBe(1);
  expect(await metrics.render()).toContain(`tandem_alerts_dropped_alerts_total{reason="memory"} ${IDS - each}\n`);
  await world.run(600_000);
  takeSizes();
  await publish(world, 'Each', 50);
  await world.run(10_000);
  expect(takeSizes()).toEqual([50]);
});
