import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { untilPasses } from '@tandem/testing';

import type { Backend } from '../../../harness/stage/backend.ts';
import { runAllSteps } from '../../../harness/stage/cleanup.ts';
import { DASHBOARDS, openDashboard } from './dashboard.ts';
import {
  type Installation,
  launchInstallation,
  postAlert,
  reloadBrokenFiles,
  sendBadly,
  TARGET_LABELS,
} from './installation.ts';
import type { Labels } from './prometheus-api.ts';

/** The series of these alerts do not exist until the log has failed. */
export const OUTAGE_ALERTS = ['TandemLogUnavailable', 'TandemDedupPartitionFailing'];

/** Their series exist only during the trouble. */
const TROUBLE_ALERTS = ['TandemOverMemoryBudget', 'TandemTaskFailing'];

/** These series appear only after minutes. The tests of the audit and of the senders' verdicts move the clock for them. */
const LATE_SELECTORS = [
  'tandem_audit_last_fault_timestamp_seconds',
  'tandem_dedup_sender_verdict{replica!="tandem",verdict="alone"}',
];

/** Only the embedded log has these series. */
const EMBEDDED_SERIES = /\btandem_log_(?:(?:size|limit|undelivered)_bytes|bridgeable_outage_seconds|damaged_ranges)\b/;

const SELECTOR = /\b(?:up|(?:tandem|alertmanager|process)_\w+)\b(?:\{[^}]*\})?/g;

let site: Installation;
let isEmbedded: boolean;

const applies = (expr: string): boolean => isEmbedded || !EMBEDDED_SERIES.test(expr);

async function panel(dashboard: string, title: string, chosen: Labels) {
  const { queries } = await openDashboard(site.api, `tandem-${dashboard}.json`, chosen);
  return site.api.query(queries.find((query) => query.title === title)?.expr ?? '');
}

/** Waits until a panel shows exactly these series, with either set of target labels. */
function expectShown(
  dashboard: string,
  title: string,
  series: Record<string, unknown>[],
  chosen: Labels = {},
): Promise<void> {
  return untilPasses(`the panel "${title}"`, async () => {
    for (const { namespace } of TARGET_LABELS)
      expect(await panel(dashboard, title, { ...chosen, namespace })).toMatchObject(series);
  });
}

async function raised(): Promise<readonly string[]> {
  return (await site.api.rules()).filter(({ state }) => state !== 'inactive').map(({ name }) => name);
}

/** Repeats `provoke` until the alerts are pending or firing. The promtool cases cover their `for`. */
export function expectRaised(names: readonly string[], provoke?: (site: Installation) => Promise<void>): Promise<void> {
  return untilPasses('the alerts', async () => {
    await provoke?.(site);
    const active = await raised();
    expect(names.filter((name) => !active.includes(name))).toEqual([]);
  });
}

/** Kills every process that runs the command. */
export async function kill(command: string): Promise<void> {
  for (const each of site.processes) if (each.command === command) await each.process.kill();
}

/** Declares tests that take one installation from health into many faults. They build on each other. */
export function monitoringScenario(openBackend: () => Promise<Backend>, commands: readonly string[]): void {
  const cleanup: (() => unknown)[] = [];
  beforeAll(async () => {
    const backend = await openBackend();
    cleanup.push(() => backend.remove());
    isEmbedded = backend.config.includes('driver: embedded');
    site = await launchInstallation(backend, commands, (step) => cleanup.unshift(step));
  });
  afterAll(() => runAllSteps(cleanup));
  testHealthy(commands.length);
  testFaults();
  testEveryQuery();
}

function testHealthy(instances: number): void {
  test('a healthy installation raises no alert, and its first failover is shown', async () => {
    const eu = { cluster: 'eu' };
    const first = site.send('eu', 'a');
    site.send('us', 'a');
    site.send('us', 'b');
    await expectShown('pairs', 'Elected replicas', [{ labels: { ...eu, replica: 'a' } }], eu);
    site.send('eu', 'b');
    await postAlert(site, 'Delivered');
    await expectShown('overview', 'Instances up', [{ value: instances }]);
    await expectShown('alerts', 'Active alerts', [{ value: 1 }]);
    await expectShown('pairs', 'Clusters', [{ value: 2 }]);
    await expectShown('pairs', 'Clusters without a standby', [{ value: 0 }]);
    await untilPasses('all rules to be quiet', async () => {
      expect((await site.api.rules()).filter(({ health, state }) => health !== 'ok' || state !== 'inactive')).toEqual(
        [],
      );
    });

    await first.stop();
    await expectShown('pairs', 'Elected replicas', [{ labels: { ...eu, replica: 'b' } }], eu);
    await expectShown('pairs', 'Elections by reason', [{ labels: { ...eu, reason: 'failover' } }], eu);
    await expectShown('pairs', 'Replica changes', [{ value: 1 }], eu);
  });
}

function testFaults(): void {
  test('a single rejected request or notification raises an alert', async () => {
    // After a 400, the halves of the request would be accepted.
    site.receiver.statuses.set('/store', [415]).set('/webhook', [400]);
    await postAlert(site, 'Rejected');
    await expectRaised(['TandemTargetSamplesDropped', 'TandemNotificationsFailing']);
  });

  test('bad senders, rules and files, and a Redis outage, raise their alerts', async () => {
    await Promise.all([site.redis.stop(), reloadBrokenFiles(site)]);
    await expectRaised(
      [
        'TandemAccessDenied',
        'TandemWritesRefused',
        'TandemInvalidSamples',
        'TandemSamplesOverLimit',
        'TandemNoStandby',
        'TandemSenderMisconfigured',
        'TandemRuleFailures',
        'TandemRuleSetBroken',
        'TandemFederationFull',
        'TandemReloadFailed',
        'TandemAlertsReloadFailed',
        'TandemLeaseStoreDown',
      ],
      sendBadly,
    );
  });

  test('the sample for which an alerting rule waits leads to a notification at the webhook', () =>
    untilPasses('the notification', async () => {
      await sendBadly(site);
      const labels = { alertname: 'Faulty', cluster: 'lonely' };
      const alerts = [expect.objectContaining({ labels, annotations: { summary: 'lonely is faulty.' } })];
      expect(site.receiver.notifications).toContainEqual(expect.objectContaining({ status: 'firing', alerts }));
    }));

  test('alerts and the cluster variable name the pair, even if the target has a cluster label', () =>
    untilPasses('the names of the pairs', async () => {
      const rule = (await site.api.rules()).find(({ name }) => name === 'TandemNoStandby');
      const named = rule?.alerts.filter(
        ({ annotations }) => annotations['summary'] === 'Cluster lonely has no standby.',
      );
      expect(named).toHaveLength(TARGET_LABELS.length);
      const { options } = await openDashboard(site.api, 'tandem-pairs.json', {});
      expect(options).toMatchObject({ cluster: ['eu', 'lonely', 'us'] });
    }));

  test('the lag grows while a target is down', async () => {
    site.receiver.statuses.set(
      '/store',
      Array.from({ length: 10_000 }, () => 503),
    );
    await untilPasses('the lag', async () => {
      expect((await panel('targets', 'Lag', { target: 'store' }))[0]?.value).toBeGreaterThan(1);
    });
  });
}

function testEveryQuery(): void {
  test.each(DASHBOARDS)('every variable and query of %s has data, with the labels of its legend', async (file) => {
    for (const { namespace } of TARGET_LABELS) {
      await untilPasses('data in every panel', async () => {
        const { options, queries } = await openDashboard(site.api, file, { namespace });
        const empty = Object.keys(options).filter((name) => options[name]?.length === 0);
        for (const { expr, legendFormat } of queries.filter((query) => applies(query.expr))) {
          const legend = legendFormat.match(/(?<=\{\{)\w+/g) ?? [];
          const series = await site.api.query(expr);
          if (!series.some(({ labels }) => legend.every((name) => name in labels))) empty.push(expr);
        }
        expect(empty).toEqual([]);
      });
    }
  });

  test('every alert has data for each selector, and as a whole without its thresholds', () =>
    untilPasses('data for every alert', async () => {
      const empty: string[] = [];
      for (const { name, query, health } of await site.api.rules()) {
        expect([name, health]).toEqual([name, 'ok']);
        if ([...OUTAGE_ALERTS, ...TROUBLE_ALERTS].includes(name) || !applies(query)) continue;
        // With `and` for `unless`, a result shows that the labels of both sides match.
        const measured = query.replaceAll(/ (>|<|==) /g, ' $1 bool ').replaceAll(' unless ', ' and ');
        const selectors = (query.match(SELECTOR) ?? []).filter((selector) => !LATE_SELECTORS.includes(selector));
        for (const expr of selectors.length === 0 ? [] : [measured, ...selectors]) {
          if ((await site.api.query(expr)).length === 0) empty.push(expr);
        }
      }
      expect(empty).toEqual([]);
    }));
}
