import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { ALERT, RULE } from './traffic.ts';

export const LOOPBACK = '127.0.0.1';

const QUICK_DEDUP = {
  /** No configuration file may set so short a delay. The demo's replicas send each scrape whole and at once. */
  watermark_delay: 200,
};

export interface DemoConfig {
  /** The text of a `tandem.yaml`. */
  readonly text: string;
  /** Takes the place of keys of the section `dedup`, unchecked. */
  readonly dedup: typeof QUICK_DEDUP;
}

interface DemoSettings {
  readonly sinkUrl: string;
  readonly webhookUrl: string;
  readonly failoverTimeoutMs: number;
}

/** Writes the demo's rule file and alertmanager.yml into a directory, and returns the configuration that uses them. */
export function demoConfig(directory: string, { sinkUrl, webhookUrl, failoverTimeoutMs }: DemoSettings): DemoConfig {
  const write = (name: string, content: object): string => {
    writeFileSync(join(directory, name), JSON.stringify(content));
    return join(directory, name);
  };
  const rules = [{ record: RULE.record, expr: RULE.expr }, ALERT];
  const ruleFile = write('rules.yml', { groups: [{ name: 'shop', interval: `${RULE.intervalMs}ms`, rules }] });
  // With this group interval, an alert that resolved at the failover would be told within the demo's time.
  const timers = { group_wait: '0s', group_interval: '1s', repeat_interval: '96h' };
  const alertsFile = write('alertmanager.yml', {
    route: { receiver: 'on-call', group_by: ['alertname'], ...timers },
    receivers: [{ name: 'on-call', webhook_configs: [{ url: webhookUrl }] }],
  });
  const text = JSON.stringify({
    log: { level: 'error' },
    storage: { path: join(directory, 'data') },
    web: { listen_address: `${LOOPBACK}:0` },
    // Rules would wait for further partitions to be found idle.
    stream: { partitions: 1 },
    dedup: { update_timeout: '1s', update_timeout_jitter: '0s', failover_timeout: `${failoverTimeoutMs}ms` },
    rollup: { rule_files: [ruleFile] },
    alerts: { config_file: alertsFile },
    forward: { targets: [{ name: 'sink', url: `${sinkUrl}/api/v1/write` }] },
  });
  return { text, dedup: QUICK_DEDUP };
}
