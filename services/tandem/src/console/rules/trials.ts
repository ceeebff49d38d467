import { once } from 'node:events';
import { Worker } from 'node:worker_threads';

import type { RuleTrial } from '@tandem/console/api/rules';

import { CommandExit } from '../../common/command-exit.ts';
import { durationFlag } from '../../common/flags.ts';
import { readAggregations } from '../../config/rule-files.ts';
import type { TandemConfig } from '../../config/schema.ts';
import { type ConsoleContext, Refused } from '../context.ts';
import type { Running } from './running-rules.ts';
import type { TrialRequest } from './try-rules.ts';

const WORKER = new URL('../../../dist/bundle/trial-worker.js', import.meta.url);
const TIMEOUT_MS = 20_000;
const MAX_HEAP_MB = 256;
const TOO_COSTLY = `planning these rules takes more than ${TIMEOUT_MS / 1000} s or ${MAX_HEAP_MB} MB: use "tandem check rules"`;

/**
 * Plans pasted rules in a thread, one text at a time. The work can grow exponentially with rules that read each other,
 * and must not hold up the samples of this process.
 */
export class Trials {
  readonly #context: ConsoleContext;
  #isBusy = false;

  constructor(context: ConsoleContext) {
    this.#context = context;
  }

  async run(query: URLSearchParams, { groups, problem }: Running, signal: AbortSignal): Promise<RuleTrial> {
    const text = query.get('text') ?? '';
    if (text.trim() === '') throw new Refused(400, 'paste a rule file, a rule or an expression');
    const scrapeIntervalMs = durationFlag('the scrape interval', query.get('scrapeInterval') ?? '15s', '15s') ?? 0;
    if (scrapeIntervalMs <= 0) throw new Refused(400, 'the scrape interval must be positive');
    if (this.#isBusy) throw new Refused(503, 'other rules are being checked, so try again in a moment');
    const config = this.#context.config();
    const { evaluation_interval: intervalMs, query_offset: queryOffsetMs, max_window: maxWindowMs } = config.rollup;
    const { aggregated, warnings } = aggregatedNames(config);
    const check = { defaults: { intervalMs, queryOffsetMs }, maxWindowMs, scrapeIntervalMs };
    this.#isBusy = true;
    try {
      const stop = AbortSignal.any([signal, this.#context.stopping]);
      const trial = await inThread({ ...check, text, running: groups, aggregated }, stop);
      return { ...trial, warnings: [...(problem === null ? [] : [problem]), ...warnings, ...trial.warnings] };
    } finally {
      this.#isBusy = false;
    }
  }
}

function aggregatedNames(config: TandemConfig): Record<'aggregated' | 'warnings', readonly string[]> {
  try {
    return { aggregated: readAggregations(config).names, warnings: [] };
  } catch (error) {
    if (!(error instanceof CommandExit)) throw error;
    return { aggregated: [], warnings: ['This process cannot read the stream aggregations, so they are left out.'] };
  }
}

async function inThread(request: TrialRequest, signal: AbortSignal): Promise<RuleTrial> {
  const worker = new Worker(WORKER, { workerData: request, resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB } });
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  try {
    const [trial] = (await once(worker, 'message', { signal: AbortSignal.any([signal, timeout]) })) as [RuleTrial];
    return trial;
  } catch (error) {
    const isFull = error instanceof RangeError || (error as NodeJS.ErrnoException).code === 'ERR_WORKER_OUT_OF_MEMORY';
    throw isFull || timeout.aborted ? new Refused(400, TOO_COSTLY) : error;
  } finally {
    // An error that comes after the outcome would otherwise end the process.
    await worker.on('error', () => undefined).terminate();
  }
}
