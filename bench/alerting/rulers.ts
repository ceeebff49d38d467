import { writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';

import { delay, launchPrometheus, tempDir } from '@tandem/testing';

import { cpuOf, cpuSeconds, watchMemory } from '@tandem/system-tests/harness/measure/process-usage';
import { type Summary, summarize } from '@tandem/system-tests/harness/measure/statistics';
import { LoopbackServer, readBody } from '@tandem/system-tests/harness/servers/loopback-server';
import { launchCountedTandem, type WorkCounts, workForEach } from '@tandem/system-tests/harness/stage/work-counts';
import { versionOfTandem } from '../ingest/tandem-subject.ts';
import { PROBE } from './rule-files.ts';

export const PROGRAMS = ['Tandem', 'Prometheus'] as const;

export type Program = (typeof PROGRAMS)[number] | 'other build';

export interface RulerRun {
  readonly program: Program;
  readonly version: string;
  readonly clusters: number;
  readonly cores: number;
  /** Anonymous memory. */
  readonly peakBytes: number;
  /** From an evaluation's time until Alertmanager has its new alerts. */
  readonly delayMs: Summary;
  /** The pending and firing alerts at the end, without the probe's. */
  readonly alerts: number;
  readonly failingRules: readonly string[];
  /** For each evaluation of a group, in all clusters together. It includes taking the samples. */
  readonly work: WorkCounts | undefined;
}

/** A program that evaluates the rules, with an Alertmanager of its own. */
export interface Ruler {
  readonly url: string;
  readonly clusters: number;
  /** Throws if a cluster's probe has not fired meanwhile. */
  measure(seconds: number, evaluations: number): Promise<RulerRun>;
  stop(): Promise<void>;
}

interface Alert {
  readonly labels: Readonly<Record<string, string>>;
  readonly startsAt: string;
}

interface RulesAnswer {
  readonly data: { groups: { rules: { name: string; health: string; alerts?: readonly Alert[] }[] }[] };
}

/** Stands in for an Alertmanager, and notes when each alert of the probe first comes. */
class ProbeSink extends LoopbackServer {
  readonly arrivals = new Map<string, { cluster: string; atMs: number; delayMs: number }>();

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await readBody(request);
    const atMs = Date.now();
    for (const { labels, startsAt } of JSON.parse(body.toString()) as Alert[]) {
      const { alertname, cluster = '', scrape } = labels;
      const key = `${cluster} ${scrape}`;
      if (alertname !== PROBE.alert || this.arrivals.has(key)) continue;
      this.arrivals.set(key, { cluster, atMs, delayMs: atMs - Date.parse(startsAt) });
    }
    response.writeHead(200).end();
  }
}

interface RulerOptions {
  readonly clusters: number;
  /** The text of the rule file. */
  readonly rules: string;
  /** Tandem's `stream.partitions`, unless it has the default. */
  readonly partitions: number | undefined;
  /** The command of the other build. */
  readonly script?: string;
}

export async function launchRuler(
  program: Program,
  { clusters, rules, partitions, script }: RulerOptions,
): Promise<Ruler> {
  const dir = tempDir('bench-alerting');
  const files = [join(dir.path, 'rules.json')] as const;
  await writeFile(files[0], rules);
  const sink = await new ProbeSink().start();
  const alertmanagers = [{ static_configs: [{ targets: [`127.0.0.1:${sink.port}`] }] }];
  const rollup = { rule_files: files, per_cluster: { files }, alerting: { enabled: true, alertmanagers } };
  const peer = await (program !== 'Prometheus'
    ? launchCountedTandem({ command: 'up', script, config: JSON.stringify({ rollup, stream: { partitions } }) })
    : launchPrometheus({
        config: JSON.stringify({ rule_files: files, alerting: { alertmanagers } }),
        flags: ['--web.enable-remote-write-receiver'],
      }));
  const version = 'version' in peer ? peer.version : (script ?? (await versionOfTandem()));
  const { url, process } = peer;
  const readWork = 'work' in peer ? peer.work : undefined;
  const measure: Ruler['measure'] = async (seconds, evaluations) => {
    const workBefore = await readWork?.();
    const fromMs = Date.now();
    const before = cpuSeconds(await cpuOf(process.pid));
    const memory = watchMemory(process.pid);
    await delay(seconds * 1000);
    const cores = (cpuSeconds(await cpuOf(process.pid)) - before) / seconds;
    const workAfter = await readWork?.();
    const work = workBefore && workAfter && workForEach(workBefore, workAfter, evaluations);
    const peakBytes = Math.max(...(await memory.end()));
    const arrivals = [...sink.arrivals.values()].filter(({ atMs }) => atMs >= fromMs);
    const heard = new Set(arrivals.map(({ cluster }) => cluster)).size;
    if (heard !== clusters) throw new Error(`${program} sent alerts for ${heard} of ${clusters} clusters`);
    const delayMs = summarize(arrivals.map((arrival) => arrival.delayMs));
    return { program, version, clusters, cores, peakBytes, delayMs, work, ...(await stateOfRules(url)) };
  };
  const stop = async (): Promise<void> => {
    await peer.stop();
    await Promise.all([sink.stop(), dir.remove()]);
  };
  return { url, clusters, measure, stop };
}

async function stateOfRules(url: string): Promise<Pick<RulerRun, 'alerts' | 'failingRules'>> {
  const { data } = (await (await fetch(`${url}/api/v1/rules`)).json()) as RulesAnswer;
  const rules = data.groups.flatMap((group) => group.rules).filter(({ name }) => name !== PROBE.alert);
  return {
    alerts: rules.reduce((sum, { alerts = [] }) => sum + alerts.length, 0),
    failingRules: rules.filter(({ health }) => health === 'err').map(({ name }) => name),
  };
}
