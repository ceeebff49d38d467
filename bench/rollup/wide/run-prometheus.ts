import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { launchPrometheus, tempDir, until } from '@tandem/testing';

import { postOrThrow } from '@tandem/system-tests/harness/load/write-request';
import { cpuOf, cpuSeconds, peakMemoryOf } from '@tandem/system-tests/harness/measure/process-usage';
import type { Scrapes } from '../scrapes.ts';
import { EVALUATIONS, ruleFile, type WideRun } from './work.ts';

/** Evaluations of a wide rule take longer than this, so they follow each other without idle time. */
const INTERVAL_MS = 250;
const POLL_MS = 100;
const TIMEOUT_MS = 1_800_000;

/** Gives Prometheus one scrape and lets it evaluate the rule. Throws if a result is missing. */
export async function runPrometheus(scrapes: Scrapes): Promise<WideRun & { readonly version: string }> {
  const dir = tempDir('bench-wide-rules');
  const file = join(dir.path, 'rules.json');
  const flags = ['--web.enable-remote-write-receiver', '--query.lookback-delta=1h', '--query.timeout=30m'];
  const prometheus = await launchPrometheus({ config: '{}', flags });
  const { url, version, process } = prometheus;
  const cpuAfter = async (evaluations: number): Promise<number> => {
    const isDone = async (): Promise<boolean> =>
      (await metricOf(url, 'prometheus_rule_group_duration_seconds_count')) >= evaluations;
    await until(isDone, { what: `evaluation ${evaluations}`, timeoutMs: TIMEOUT_MS, intervalMs: POLL_MS });
    return cpuSeconds(await cpuOf(process.pid));
  };
  try {
    const beginsMs = Date.now() - scrapes.shape.scrapeMs;
    for (let body = 0; body < scrapes.bodies; body++) {
      await postOrThrow(`${url}/api/v1/write`, scrapes.body(body, 0, beginsMs).value);
    }
    await writeFile(file, ruleFile(INTERVAL_MS));
    const before = await cpuAfter(0);
    await prometheus.reload(JSON.stringify({ rule_files: [file] }));
    const first = await cpuAfter(1);
    const last = await cpuAfter(1 + EVALUATIONS);
    const peakBytes = await peakMemoryOf(process.pid);
    const evaluations = (await metricOf(url, 'prometheus_rule_group_duration_seconds_count')) - 1;
    const results = await metricOf(url, 'prometheus_rule_group_last_evaluation_samples');
    if (results !== scrapes.shape.series) throw new Error(`prometheus recorded ${results} results`);
    return { version, firstCpuSeconds: first - before, cpuSeconds: (last - first) / evaluations, peakBytes };
  } finally {
    await prometheus.stop();
    await dir.remove();
  }
}

/** Asks for one metric only, so that waiting costs Prometheus little. */
async function metricOf(url: string, name: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics?name[]=${name.replace(/_count$/u, '')}`)).text();
  return Number(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'mu').exec(text)?.[1] ?? 0);
}
