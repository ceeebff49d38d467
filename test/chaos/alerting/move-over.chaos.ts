import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterEach, expect, test } from '@jest/globals';
import { launchPrometheus, launchTandem, prometheus, tempDir, until, untilPasses, Webhook } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { FAST_DISCOVERY, FAST_QUEUE } from '../../harness/stage/prometheus.ts';
import { metric } from '../../harness/stage/tandem-api.ts';

const RULES = [
  { alert: 'OfSeries', expr: 'up', labels: { severity: 'page' } },
  { alert: 'OfSum', expr: 'sum(up)' },
  { alert: 'OfAbsence', expr: 'absent(up{job="none"})' },
];

const cleanups: (() => unknown)[] = [];
afterEach(() => runAllSteps(cleanups.splice(0).toReversed()));

const describeWith = await requires(prometheus);

describeWith('a pair that evaluates the same rules as Tandem', () => {
  test('causes one notification for each alert', async () => {
    const folder = tempDir('move-over');
    const dir = folder.path;
    const webhook = await Webhook.start();
    cleanups.push(
      () => folder.remove(),
      () => webhook.stop(),
    );
    const files = [join(dir, 'rules.yml')] as const;
    writeFileSync(files[0], JSON.stringify({ groups: [{ name: 'g', interval: '1s', rules: RULES }] }));
    const route = { receiver: 'pager', group_by: ['...'], group_wait: '0s', group_interval: '1s' };
    const receivers = [{ name: 'pager', webhook_configs: [{ url: webhook.url }] }];
    writeFileSync(join(dir, 'alertmanager.yml'), JSON.stringify({ route, receivers }));
    const alerting = { enabled: true, external_labels: { region: 'west' }, resend_delay: '1s' };
    const rollup = { rule_files: files, per_cluster: { files }, alerting };
    const config = JSON.stringify({ rollup, alerts: { config_file: 'alertmanager.yml' } });
    const tandem = await launchTandem({ command: 'up', dir, config });
    cleanups.push(() => tandem.stop());
    const targets = [{ targets: [new URL(tandem.url).host] }];
    for (const name of ['a', 'b']) {
      const replica = await launchPrometheus({
        config: JSON.stringify({
          global: { scrape_interval: '1s', external_labels: { cluster: 'eu', region: 'west', __replica__: name } },
          rule_files: files,
          alerting: { alertmanagers: [{ static_configs: targets }] },
          scrape_configs: [{ job_name: 'tandem', static_configs: targets }],
          remote_write: [{ url: `${tandem.url}/api/v1/write`, queue_config: FAST_QUEUE }],
        }),
        flags: [...FAST_DISCOVERY, '--rules.alert.resend-delay=1s'],
      });
      cleanups.push(() => replica.stop());
    }

    await untilPasses('the alerts of Tandem', async () => {
      const answer: unknown = await (await fetch(`${tandem.url}/api/v1/alerts`)).json();
      expect(answer).toMatchObject({ data: { alerts: RULES.map(() => ({ state: 'firing' })) } });
    });
    // Both sides repeat their alerts each second, so this many more take several group intervals.
    for (const name of ['tandem_rollup_notifications_sent_total', 'alertmanager_alerts_received_total']) {
      const before = await metric(tandem.url, name);
      await until(async () => (await metric(tandem.url, name)) > before + 6 * RULES.length, { what: `more ${name}` });
    }
    for (const { alert } of RULES) {
      const labels = { cluster: 'eu', region: 'west' };
      expect(await webhook.waitForDeliveries(alert, 1)).toMatchObject([{ status: 'firing', alerts: [{ labels }] }]);
    }
  });
});
