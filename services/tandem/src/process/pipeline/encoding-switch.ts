import type { Encoding } from '@tandem/remote-write';
import type { Component } from '@tandem/runtime/lifecycle';
import { gauge, type Instruments, type Logger, type Metrics } from '@tandem/runtime/telemetry';
import { sleep } from '@tandem/runtime/time';

import type { Instance, Instances } from '../../setup/status/instances.ts';

export const ENCODING_METRICS = {
  readsCompact: gauge({
    name: 'tandem_stream_reads_compact',
    help: 'Always 1. A process whose report lacks it is too old for stream.encoding compact.',
  }),
  writesCompact: gauge({
    name: 'tandem_stream_writes_compact',
    help: '1 while ingest writes records in the compact encoding.',
  }),
  heldBack: gauge({
    name: 'tandem_stream_compact_held_back',
    help: '1 while ingest writes snappy although stream.encoding is compact, by reason (old-instance or no-reports) and by the instance or error that holds it back.',
    labels: ['reason', 'by'],
  }),
};

/** The services that read the values of `samples` or `deduped`. */
const READERS: ReadonlySet<string> = new Set(['dedup', 'rollup', 'forward', 'console']);
const INTERVAL_MS = 1000;
const MAX_OBSTACLES = 10;

interface Obstacle {
  readonly reason: 'old-instance' | 'no-reports';
  readonly by: string;
}

/** What the switch looks at. It reads the instances only while `compact` is configured. */
export interface EncodingSources {
  readonly configured: () => Encoding;
  readonly instances: () => Promise<Pick<Instances, 'instances' | 'problem'>>;
}

/**
 * Decides which encoding ingest writes: `compact` if that is configured and every instance can read it. No other
 * service has to decide, because dedup keeps the encoding of its input.
 */
export class EncodingSwitch implements Component {
  readonly name = 'encoding';
  readonly #metrics: Instruments<typeof ENCODING_METRICS>;
  readonly #logger: Logger;
  readonly #stopped = new AbortController();
  #sources: EncodingSources | undefined;
  #current: Encoding = 'snappy';
  #isWatching = false;

  constructor(metrics: Metrics, logger: Logger) {
    this.#metrics = metrics.instruments(ENCODING_METRICS);
    this.#logger = logger;
    this.#metrics.readsCompact.set(1);
  }

  readonly current = (): Encoding => this.#current;

  /** Only a process that runs ingest needs sources. */
  follow(sources: EncodingSources): void {
    this.#sources = sources;
  }

  start(): Promise<void> {
    return this.update();
  }

  stop(): void {
    this.#stopped.abort();
  }

  /** Applies the configuration in force, and keeps watching the instances for as long as that asks for `compact`. */
  async update(): Promise<void> {
    await this.#look();
    if (!this.#isWatching) void this.#watch();
  }

  async #watch(): Promise<void> {
    this.#isWatching = true;
    const { signal } = this.#stopped;
    while (this.#isAsked() && !signal.aborted) {
      await sleep(INTERVAL_MS, signal);
      await this.#look();
    }
    this.#isWatching = false;
  }

  #isAsked(): boolean {
    return this.#sources?.configured() === 'compact';
  }

  async #look(): Promise<void> {
    const seen = this.#isAsked() ? await this.#sources?.instances() : undefined;
    if (seen === undefined || !this.#isAsked()) return this.#set('snappy', []);
    // While the log is away nothing is written, and no instance can join.
    if (seen.problem?.kind === 'away' && this.#current === 'compact') return;
    const obstacles: readonly Obstacle[] =
      seen.problem === null
        ? seen.instances.filter(isTooOld).map(({ report }) => ({ reason: 'old-instance', by: report.url }))
        : [{ reason: 'no-reports', by: seen.problem.message }];
    this.#set(obstacles.length === 0 ? 'compact' : 'snappy', obstacles);
  }

  #set(encoding: Encoding, obstacles: readonly Obstacle[]): void {
    if (encoding !== this.#current) this.#logger.info({ encoding }, 'new records have another encoding');
    this.#current = encoding;
    this.#metrics.writesCompact.set(Number(encoding === 'compact'));
    this.#metrics.heldBack.reset();
    for (const { reason, by } of obstacles.slice(0, MAX_OBSTACLES)) this.#metrics.heldBack.set({ reason, by }, 1);
  }
}

/** A silent instance counts too, because it may only be paused or cut off. */
function isTooOld({ report }: Instance): boolean {
  const readsCompact = report.metrics.some(({ name }) => name === ENCODING_METRICS.readsCompact.name);
  return !readsCompact && report.services.some((service) => READERS.has(service));
}
