// Continuously writes notification decisions to an embedded log and prints how many were acknowledged. The arguments
// are the log's path and the writer's name.

import { buildRoutes, GroupTable } from '@tandem/alertmanager';
import { DecisionLog } from '@tandem/alerts';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { storeFirstLayout, topicSettings } from '@tandem/log';
import { createMetrics } from '@tandem/runtime/telemetry';
import { sleep, WALL_CLOCK } from '@tandem/runtime/time';

const [path, writer] = process.argv.slice(2);
const log = await openEmbeddedLog({ path });
const settings = topicSettings({ prefix: 'tandem.', partitions: 4 });
await storeFirstLayout(log, settings, { prefix: 'tandem.' });
await log.createTopics(settings);

const metrics = createMetrics({ version: 'test', processMetrics: false });
const decisions = new DecisionLog({
  log,
  topic: 'tandem.notifications',
  cluster: 'main',
  instance: 'a',
  writer,
  metrics,
  clock: WALL_CLOCK,
  onFailure: (error) => console.error(error),
});

const route = buildRoutes({
  receiver: 'team',
  groupBy: ['alertname'],
  groupWaitMs: 30_000,
  groupIntervalMs: 300_000,
  repeatIntervalMs: 14_400_000,
  matchers: [],
  continue: false,
  muteTimeIntervals: [],
  activeTimeIntervals: [],
  labels: new Map(),
  routes: [],
});

/** Each decision gets its own group so that none counts as a repeat. */
function decide(number) {
  const groups = new GroupTable(route);
  const nowMs = Date.now();
  const labels = new Map([
    ['alertname', `${writer}-${number}`],
    ['job', 'node'],
  ]);
  const times = { startsAtMs: nowMs, endsAtMs: nowMs + 60_000, updatedAtMs: nowMs, timeout: false };
  const [group] = groups.put({ labels, annotations: new Map(), ...times, generatorUrl: '' }, nowMs);
  const silenced = groups.alertsAt(group.id, nowMs).map((alert) => ({ alert, ids: ['silence-1'] }));
  const suppression = { alerts: [], inhibited: [], silenced, muted: [] };
  decisions.observer.suppressed(group, suppression, { tickMs: nowMs, integrations: 1 });
}

for (let number = 1; ; number++) {
  decide(number);
  await sleep(1);
  const written = /^tandem_alerts_decisions_written_total (\d+)$/m.exec(await metrics.render());
  process.stdout.write(`written ${written?.[1] ?? 0}\n`);
}
