import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import {
  launch,
  launchTandem,
  runTandem,
  TANDEM,
  type TandemPeer,
  tempDir,
  until,
  type Webhook,
  withoutTestVariables,
} from '@tandem/testing';

import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { has, type OldCommit } from './old-build.ts';
import type { PastClock } from './past-clock.ts';
import { RULES, WATERMARK_DELAY_MS } from './scrapes.ts';

export const TENANT_HEADER = 'x-scope-orgid';
/** The tenant that has a rule file of its own. Its cluster has the same name. */
export const RULED = 'ruled';
/** The tenant whose pair has the Prometheus Operator's labels. */
export const OPERATED = 'operated';

/** The further keys of the targets with these names, if the old build knows them. */
const TARGET_KEYS: Readonly<Record<string, object>> = {
  throttling: { tenant_from: { label: 'cluster', default: 'anonymous' } },
  reduced: { aggregate_interval: '1s', aggregate: [{ match: ['scrape_number'], without: ['id'], type: 'counter' }] },
};

export interface SiteOptions {
  /** The configuration uses the features of this commit. */
  readonly commit: OldCommit;
  /** Without them, the log and the leases are embedded. */
  readonly servers: { readonly brokers: readonly string[]; readonly redisUrl: string } | undefined;
  readonly prefix?: string;
  readonly partitions?: number;
  /** How long a silent cluster holds the watermark back. The default outlasts every scenario. */
  readonly patience?: string | undefined;
  /** Further keys of `dedup`. */
  readonly dedup?: object;
  /** Write URLs by target name. */
  readonly targets: Readonly<Record<string, string>>;
  /** The names that the configuration gives to some of the targets instead. */
  readonly targetNames?: Readonly<Record<string, string>>;
  readonly webhook: Webhook;
  readonly clock?: PastClock;
  /** Rule groups beside {@link RULES}. */
  readonly groups: string;
  /** The rule file of the tenant {@link RULED}. */
  readonly tenantRules?: string | undefined;
}

export function alertmanagerConfig({ url }: Webhook): string {
  return `
route: { receiver: team, group_by: [alertname], group_wait: 0s, group_interval: 1s }
receivers: [{ name: team, webhook_configs: [{ url: "${url}" }] }]
`;
}

/** A rule group is known by the absolute path of its file, and `/proc/self/cwd` is the same path in every folder. */
function tandemConfig(options: SiteOptions): string {
  const { commit, servers, prefix = 'tandem.', partitions = 2, targets, targetNames, tenantRules } = options;
  const hasHeldWork = has(commit, 'heldWork');
  return JSON.stringify({
    stream: {
      partitions,
      ...(has(commit, 'compact') && { encoding: 'compact' }),
      spread: [{ cluster: 'wide', shards: 2 }],
      ...(servers && {
        driver: 'kafka',
        kafka: { brokers: servers.brokers, topic_prefix: prefix, request_timeout: '30s' },
      }),
    },
    ...(servers && { lease: { driver: 'redis', redis: { url: servers.redisUrl, key_prefix: prefix } } }),
    dedup: {
      watermark_delay: `${WATERMARK_DELAY_MS}ms`,
      watermark_patience: options.patience ?? '10m',
      failover_timeout: '5m',
      handover: false,
      ...options.dedup,
      ...(has(commit, 'operatedPair') && { overrides: [{ tenant: OPERATED, labels: 'prometheus-operator' }] }),
    },
    rollup: {
      rule_files: ['/proc/self/cwd/rules.yml'],
      federate: { lookback: '1h' },
      // An alert is valid for four resend delays, which must outlast the start of a broker on a busy machine.
      ...(hasHeldWork && { alerting: { enabled: true, resend_delay: '10m' } }),
      ...(tenantRules !== undefined && {
        tenants: [{ tenant: RULED, rule_files: ['/proc/self/cwd/tenant.yml'] }],
        tenant_limits: { min_interval: '1s' },
      }),
    },
    forward: {
      targets: Object.entries(targets).map(([name, url]) => ({
        name: targetNames?.[name] ?? name,
        url,
        ...(hasHeldWork && { tenant_header: TENANT_HEADER }),
        ...(has(commit, 'ownClocks') && TARGET_KEYS[name]),
      })),
    },
    alerts: { config_file: 'alertmanager.yml' },
  });
}

/** A folder with one configuration, in which either build can run. Methods run today's unless given a `script`. */
export class Site {
  readonly #folder = tempDir('upgrade');
  readonly #stops: (() => unknown)[] = [() => this.#folder.remove()];
  readonly dir = this.#folder.path;
  #config = '';
  #clock: PastClock = { now: Date.now, env: {} };

  async configure(options: SiteOptions): Promise<void> {
    this.#config = tandemConfig(options);
    this.#clock = options.clock ?? this.#clock;
    await writeFile(join(this.dir, 'tandem.yaml'), this.#config);
    await writeFile(join(this.dir, 'rules.yml'), RULES + options.groups);
    if (options.tenantRules !== undefined) await writeFile(join(this.dir, 'tenant.yml'), options.tenantRules);
    await writeFile(join(this.dir, 'alertmanager.yml'), alertmanagerConfig(options.webhook));
  }

  /** Gives a running `tandem up` another configuration. */
  async reload(up: TandemPeer, options: SiteOptions): Promise<void> {
    await this.configure(options);
    await writeFile(join(this.dir, 'up.yaml'), this.#config);
    process.kill(up.process.pid, 'SIGHUP');
    await up.process.waitFor(() => up.process.output.text.includes('reloaded'), { what: 'the reload' });
  }

  /** Makes a server or process end with the site. */
  own<T extends { close(): unknown } | { stop(): unknown }>(server: T): T {
    this.#stops.unshift(() => ('close' in server ? server.close() : server.stop()));
    return server;
  }

  async launch(command: string, script?: string): Promise<TandemPeer> {
    return this.own(await launchTandem({ command, script, config: this.#config, dir: this.dir, env: this.#clock.env }));
  }

  /** Returns the output of a command, and throws if it fails. */
  async run(command: string, script?: string): Promise<string> {
    // Node.js warns of a negative timeout in the oldest builds, with a process ID that makes each output differ.
    const env = { ...this.#clock.env, ...(script !== undefined && { NODE_NO_WARNINGS: '1' }) };
    const { exit, output } = await runTandem(command.split(' '), { script, cwd: this.dir, env });
    if (exit.code !== 0) throw new Error(`cannot run tandem ${command}: ${output}`);
    return output;
  }

  /** Kills a command with SIGKILL as soon as it prints a line that matches. */
  async killAt(command: string, pattern: RegExp): Promise<void> {
    const env = { ...withoutTestVariables(), ...this.#clock.env };
    const args = [TANDEM, ...command.split(' ')];
    const running = this.own(await launch({ name: command, command: process.execPath, args, cwd: this.dir, env }));
    running.output.onLine((line) => {
      if (pattern.test(line)) running.signal('SIGKILL');
    });
    await running.exited;
    if (!pattern.test(running.output.text)) throw new Error(`cannot kill tandem ${command}: ${running.output.text}`);
  }

  /** Fires the alert `Notified`, and the alert `Silenced` under a silence. */
  async raiseAlerts(url: string): Promise<void> {
    const span = { startsAt: this.#time(0), endsAt: this.#time(3_600_000) };
    const matchers = [{ name: 'alertname', value: 'Silenced', isRegex: false }];
    await postJson(`${url}/api/v2/silences`, { ...span, matchers, createdBy: 'operator', comment: 'maintenance' });
    const alerts = ['Notified', 'Silenced'].map((alertname) => ({ ...span, labels: { alertname } }));
    await postJson(`${url}/api/v2/alerts`, alerts);
  }

  async resolveAlert(url: string): Promise<void> {
    await postJson(`${url}/api/v2/alerts`, [{ labels: { alertname: 'Notified' }, endsAt: this.#time(-1) }]);
  }

  stop(): Promise<void> {
    return runAllSteps(this.#stops.splice(0));
  }

  #time(fromNowMs: number): string {
    return new Date(this.#clock.now() + fromNowMs).toISOString();
  }
}

/** Waits until an instance has flushed both alerts and found nothing more to send. */
export async function untilFlushed(url: string): Promise<void> {
  for (const outcome of ['skipped', 'suppressed']) {
    await until(() => metric(url, 'tandem_alerts_decisions_total', { outcome }), {
      what: `a ${outcome} notification`,
      intervalMs: 250,
    });
  }
}

async function postJson(url: string, body: unknown): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok) throw new Error(`cannot post to ${url}: ${response.status} ${text}`);
}
