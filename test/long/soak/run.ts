import { appendFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { topicSettings } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { launchTandem, type TandemPeer, tempDir } from '@tandem/testing';

import { cpuOf, cpuSeconds } from '../../harness/measure/process-usage.ts';
import { runAllSteps, withCleanup } from '../../harness/stage/cleanup.ts';
import { Driver } from './driver.ts';
import { type Books, Outside } from './outside.ts';
import { DAY_MS, END_MS, HOUR_MS, MINUTE_MS, OUTAGE, overlaps, SCRAPE_MS, STEP_MS } from './plan.ts';
import { fallsSick, HOME, isSilenced, lifeOf, POD_EVERY_MS, ruleFile, scrapesAt } from './world.ts';

const PREFIX = 'tandem.';
const PARTITIONS = 1;
/** The senders send this long after the full minute, at which they begin to scrape. */
const SENDING_MS = 2000;
const READINGS_A_DAY = 6;
/** After the last scrape, the last samples and pages get this long to arrive. */
const DRAIN_MS = 20 * MINUTE_MS;

export interface Reading {
  /** In ms since the start. */
  readonly atMs: number;
  /** By the name of their curve. */
  readonly values: Readonly<Record<string, number>>;
}

export interface Run {
  readonly readings: readonly Reading[];
  readonly books: Books;
  /** The samples that Tandem's metrics count as lost. */
  readonly countedLost: number;
  /** Requests to the alerts API that were not accepted. */
  readonly refusedPosts: readonly string[];
  /** Of Tandem and of the soak itself. */
  readonly cpuSeconds: number;
}

/** @param logFile gets Tandem's output and the readings */
export function runSoak(logFile: string, report: (message: string) => void): Promise<Run> {
  const ends: (() => Promise<unknown>)[] = [];
  const run = async (): Promise<Run> => {
    const startMs = Math.floor(Date.now() / HOUR_MS) * HOUR_MS;
    const folder = tempDir('soak');
    ends.unshift(() => folder.remove());
    const outside = await new Outside(startMs).start();
    const driver = await new Driver(startMs, () => outside.events).start();
    ends.unshift(() => Promise.all([outside.stop(), driver.stop()]));
    const config = configure(folder.path, outside);
    const tandem = await driver.during(launchTandem({ command: 'up', config, dir: folder.path, env: driver.env }));
    ends.unshift(() => tandem.process.kill());
    writeFileSync(logFile, '');
    tandem.process.output.onLine((line) => appendFileSync(logFile, `${line}\n`));
    await shortenHistory(tandem, () => startMs + driver.nowMs);
    await driver.step(STEP_MS - (driver.nowMs % STEP_MS) + SENDING_MS);

    const refusedPosts: string[] = [];
    const post = (path: string, body: object): void => {
      const asked = outside.ask(tandem.url + path, JSON.stringify(body), { 'content-type': 'application/json' });
      void asked.then(([status, text]) => status === 200 || refusedPosts.push(`${path}: ${status} ${text}`));
    };
    const readings: Reading[] = [];
    for (let minuteMs = SCRAPE_MS; minuteMs <= END_MS + DRAIN_MS; minuteMs += SCRAPE_MS) {
      while (driver.nowMs < minuteMs) await driver.step();
      outside.isStoreAway = overlaps(OUTAGE, { fromMs: minuteMs, toMs: minuteMs });
      if (minuteMs <= END_MS && minuteMs % (DAY_MS / READINGS_A_DAY) === 0) {
        const reading = { atMs: minuteMs, values: await measure(tandem, driver) };
        readings.push(reading);
        appendFileSync(logFile, `${JSON.stringify(reading)}\n`);
        if (minuteMs % DAY_MS === 0) report(`soak: day ${minuteMs / DAY_MS} is over`);
      }
      // A replica is replaced at the very end, and dedup owes nothing of a target that only a standby has had, once.
      outside.send(tandem.url, minuteMs < END_MS ? scrapesAt(minuteMs, startMs) : [], minuteMs);
      if (minuteMs % POD_EVERY_MS === 0) operate(minuteMs / POD_EVERY_MS, startMs, post);
      // Prometheus would scrape Tandem, and a console or a global Prometheus would ask for these.
      if (minuteMs % HOUR_MS === 0) for (const path of READ_PATHS) void outside.ask(tandem.url + path);
      await driver.step(0);
    }
    const [, metrics] = await driver.during(outside.ask(`${tandem.url}/metrics`));
    const counts = metrics.matchAll(/^tandem_forward_(?:dropped|lost_to_retention)_samples_total\b.* (\d+)$/gmu);
    const used = await Promise.all([tandem.process.pid, process.pid].map(cpuOf));
    return {
      readings,
      refusedPosts,
      books: outside.books(),
      countedLost: [...counts].reduce((sum, [, count]) => sum + Number(count), 0),
      cpuSeconds: used.reduce((sum, usage) => sum + cpuSeconds(usage), 0),
    };
  };
  return withCleanup(run, () => runAllSteps(ends));
}

const READ_PATHS = ['/metrics', '/api/v2/alerts', '/api/v1/rules', '/federate?match[]={job="shop"}'];

function configure(dir: string, outside: Outside): string {
  const routing = {
    route: { receiver: 'pager', group_by: ['...'], group_wait: '30s', group_interval: '1m', repeat_interval: '4h' },
    receivers: [{ name: 'pager', webhook_configs: [{ url: `${outside.url}/pager` }] }],
  };
  writeFileSync(join(dir, 'alertmanager.yml'), JSON.stringify(routing));
  writeFileSync(join(dir, 'rules.yml'), JSON.stringify(ruleFile()));
  return JSON.stringify({
    storage: { max_size: '16MiB', when_full: 'refuse' },
    // Space ends the wait for the store before this does.
    stream: { partitions: PARTITIONS, samples_retention_time: '2d' },
    dedup: { failover_timeout: '10m' },
    forward: { targets: [{ name: 'store', url: outside.writeUrl, tenant_label: 'tenant' }] },
    rollup: { rule_files: ['rules.yml'], alerting: { enabled: true } },
    alerts: { config_file: 'alertmanager.yml' },
  });
}

/** The ledger and other history is kept for months, and no key changes that. The soak keeps it for a day. */
async function shortenHistory({ dir }: TandemPeer, now: () => number): Promise<void> {
  const log = await openEmbeddedLog({ path: join(dir, 'data/log'), now, housekeepingMs: Infinity });
  const long = topicSettings({ prefix: PREFIX, partitions: PARTITIONS }).filter(
    ({ retentionMs = 0 }) => retentionMs > DAY_MS,
  );
  await log.createTopics(long.map((topic) => ({ ...topic, retentionMs: DAY_MS })));
  await log.close();
}

/** Does what operators and a Prometheus with rules of its own do when a pod starts. */
function operate(pod: number, startMs: number, post: (path: string, body: object) => void): void {
  const iso = (timeMs: number): string => new Date(startMs + timeMs).toISOString();
  const { fromMs, toMs } = lifeOf(pod);
  const instance = `pod-${pod}`;
  if (isSilenced(pod)) {
    const matchers = [{ name: 'instance', value: instance, isRegex: false }];
    post('/api/v2/silences', { matchers, startsAt: iso(fromMs), endsAt: iso(toMs), createdBy: 'soak', comment: 'new' });
  }
  if (fallsSick(pod)) {
    const labels = { alertname: 'Starting', cluster: HOME, instance };
    post('/api/v2/alerts', [{ labels, startsAt: iso(fromMs), endsAt: iso(fromMs + 4 * MINUTE_MS) }]);
  }
}

async function measure({ dir, process }: TandemPeer, driver: Driver): Promise<Reading['values']> {
  const [main = NaN, rules = NaN] = await driver.heaps();
  const path = join(dir, 'data/log');
  const log = await openEmbeddedLog({ path, access: 'read' });
  const { topics } = log.usage();
  await log.close();
  const sizes = readdirSync(path).map((file) => statSync(join(path, file), { throwIfNoEntry: false })?.size ?? 0);
  return {
    'main heap': main,
    'rules heap': rules,
    descriptors: readdirSync(`/proc/${process.pid}/fd`).length,
    files: sizes.length,
    folder: sizes.reduce((sum, size) => sum + size, 0),
    ...Object.fromEntries(topics.map(({ topic, bytes }) => [topic.slice(PREFIX.length), bytes])),
  };
}
