import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { type Log, topicName } from '@tandem/log';
import { HEADER, isBody } from '@tandem/records';
import { inflate, readSamples } from '@tandem/remote-write';
import { launchTandem, type TandemPeer, tempDir } from '@tandem/testing';

import { cpuOf, cpuSeconds, peakMemoryOf } from '@tandem/system-tests/harness/measure/process-usage';
import { holdTime } from '@tandem/system-tests/harness/stage/hold-time';
import { readTopic } from '@tandem/system-tests/harness/stage/topics';
import { openLogOf, PREFIX, SAMPLES_TOPIC } from '../../log.ts';
import { appendScrape, CONFIG, RULE_FILE, untilPlaced, untilRecorded, watermarksAt } from '../run-tandem.ts';
import type { Scrapes } from '../scrapes.ts';
import { EVALUATIONS, ruleFile, type WideRun } from './work.ts';

const POLL_MS = 100;
const MAX_BODY_BYTES = 1 << 26;
/** The scrapes are of the past, so the wall clock must not take the place of the watermarks. */
const PATIENCE = 'dedup: { watermark_patience: 1h }\n';

/** Runs `tandem rollup` through one past scrape for each evaluation. Throws if a result is missing or wrong. */
export async function runTandem(scrapes: Scrapes): Promise<WideRun> {
  const dir = tempDir('bench-wide');
  await writeFile(join(dir.path, RULE_FILE), ruleFile(scrapes.shape.scrapeMs));
  const log = await openLogOf(dir.path);
  try {
    await holdTime(log, SAMPLES_TOPIC);
    const peer = await launchTandem({ command: 'rollup', config: CONFIG + PATIENCE, dir: dir.path });
    try {
      return await measure(peer, log, scrapes);
    } finally {
      await peer.stop();
    }
  } finally {
    await log.close();
    await dir.remove();
  }
}

async function measure(peer: TandemPeer, log: Log, scrapes: Scrapes): Promise<WideRun> {
  const { pid } = peer.process;
  const { scrapeMs } = scrapes.shape;
  const fromMs = (Math.floor(Date.now() / scrapeMs) - EVALUATIONS - 1) * scrapeMs;
  await untilPlaced(peer, log);
  // Evaluations begin after the first watermark.
  await log.append(watermarksAt(fromMs));
  const cpu = [cpuSeconds(await cpuOf(pid))];
  for (let scrape = 0; scrape <= EVALUATIONS; scrape++) {
    await appendScrape(log, scrapes, scrape, fromMs + scrape * scrapeMs);
    await untilRecorded(peer, log, fromMs + (scrape + 1) * scrapeMs, POLL_MS);
    cpu.push(cpuSeconds(await cpuOf(pid)));
  }
  await expectResults(log, scrapes, fromMs + (EVALUATIONS + 1) * scrapeMs);
  const [before = NaN, first = NaN] = cpu;
  return {
    firstCpuSeconds: first - before,
    cpuSeconds: ((cpu.at(-1) ?? NaN) - first) / EVALUATIONS,
    peakBytes: await peakMemoryOf(pid),
  };
}

/** All values are integers, so their sum is exact. */
async function expectResults(log: Log, scrapes: Scrapes, timeMs: number): Promise<void> {
  const recorded: Uint8Array[] = [];
  for await (const { record } of readTopic(log, topicName(PREFIX, 'rollups'))) {
    const { headers, value } = record;
    if (value !== null && isBody(headers) && headers[HEADER.maxTimestampMs] === String(timeMs)) recorded.push(value);
  }
  const found = totalOf(recorded);
  const input = totalOf(
    Array.from({ length: scrapes.bodies }, (_, body) => Uint8Array.from(scrapes.body(body, EVALUATIONS, timeMs).value)),
  );
  if (found.samples === input.samples && found.sum === 2 * input.sum) return;
  throw new Error(`tandem recorded ${JSON.stringify(found)} for the input ${JSON.stringify(input)}`);
}

function totalOf(bodies: readonly Uint8Array[]): { readonly samples: number; readonly sum: number } {
  const total = { samples: 0, sum: 0 };
  const sample = (_series: number, _timeMs: number, value: number): void => {
    total.samples++;
    total.sum += value;
  };
  const reader = { series: () => 0, sample, stale: () => undefined, histogram: () => undefined };
  for (const body of bodies) inflate(body, MAX_BODY_BYTES, (data) => readSamples('v1', data, reader));
  return total;
}
