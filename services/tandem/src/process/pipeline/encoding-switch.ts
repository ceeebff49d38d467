import type { Instance, Instances } from '@tandem/admin/status/instances';
import type { Encoding } from '@tandem/remote-write';
import type { Component, Supervisor } from '@tandem/runtime/lifecycle';
import { gauge, type Instruments, type Logger, type Metrics } from '@tandem/runtime/telemetry';
import { runWithin, sleep } from '@tandem/runtime/time';

import type { OlderReaders } from './older-readers.ts';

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
    help: '1 while ingest writes snappy although stream.encoding is compact, by reason (old-instance, no-reports or rebalance) and by the instance or error that holds it back.',
    labels: ['reason', 'by'],
  }),
};

/** The services that read the values of `samples` or `deduped`. */
const READERS: ReadonlySet<string> = new Set(['dedup', 'rollup', 'forward', 'console']);
/** A look asks Kafka about each group, so looks are rarer once there is nothing to wait for. */
const INTERVALS_MS = { snappy: 1000, compact: 3000 } as const;
/** An outage must not hold up a start or a reload. */
const WAIT_MS = 2000;
const MAX_OBSTACLES = 10;

interface Obstacle {
  readonly reason: 'old-instance' | 'no-reports' | 'rebalance';
  readonly by: string;
}

type Seen = Pick<Instances, 'instances' | 'problem'>;

/** What the switch looks at. It reads the instances only while `compact` is configured. */
export interface EncodingSources {
  readonly supervisor: Supervisor;
  readonly configured: () => Encoding;
  readonly instances: () => Promise<Seen>;
  readonly readers: Pick<OlderReaders, 'find' | 'disconnect'>;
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
  readonly #sources: EncodingSources | undefined;
  #current: Encoding = 'snappy';
  #isWatching = false;

  /** @param sources undefined unless the process runs ingest */
  constructor(metrics: Metrics, logger: Logger, sources: EncodingSources | undefined) {
    this.#sources = sources;
    this.#metrics = metrics.instruments(ENCODING_METRICS);
    this.#logger = logger;
    this.#metrics.readsCompact.set(1);
  }

  readonly current = (): Encoding => this.#current;

  start(): Promise<void> {
    return this.update();
  }

  stop(): void {
    this.#stopped.abort();
    this.#sources?.readers.disconnect();
  }

  /** Applies the configuration in force, and keeps watching the instances for as long as that asks for `compact`. */
  async update(): Promise<void> {
    if (this.#isAsked()) await runWithin(() => this.#look(), WAIT_MS);
    else this.#set('snappy', []);
    if (this.#isWatching || this.#sources === undefined) return;
    this.#isWatching = true;
    const task = { name: 'encoding', problem: 'cannot see who reads the log', signal: this.#stopped.signal };
    void this.#sources.supervisor.run(task, () => this.#watch());
  }

  async #watch(): Promise<void> {
    while (this.#isAsked()) {
      await sleep(INTERVALS_MS[this.#current], this.#stopped.signal);
      await this.#look();
    }
    this.#isWatching = false;
    this.#sources?.readers.disconnect();
  }

  #isAsked(): boolean {
    return !this.#stopped.signal.aborted && this.#sources?.configured() === 'compact';
  }

  async #look(): Promise<void> {
    const sources = this.#sources;
    if (sources === undefined || !this.#isAsked()) return;
    const [seen, members] = await Promise.all([sources.instances(), sources.readers.find()]);
    if (!this.#isAsked()) return;
    const found = obstaclesIn(seen, members);
    // An outage or a rebalance hides the instances only for a while, so it does not end what has been allowed.
    const isLasting = ({ reason }: Obstacle): boolean => reason === 'old-instance' || seen.problem?.kind === 'unusable';
    const obstacles = this.#current === 'compact' ? found.filter(isLasting) : found;
    this.#set(obstacles.length === 0 ? 'compact' : 'snappy', obstacles);
  }

  #set(encoding: Encoding, obstacles: readonly Obstacle[]): void {
    if (encoding !== this.#current) this.#logger.info({ encoding }, 'new records are written in this encoding');
    this.#current = encoding;
    this.#metrics.writesCompact.set(Number(encoding === 'compact'));
    this.#metrics.heldBack.reset();
    for (const { reason, by } of obstacles.slice(0, MAX_OBSTACLES)) this.#metrics.heldBack.set({ reason, by }, 1);
  }
}

/** @param members the old members of consumer groups, which are named only if no report names an old instance */
function obstaclesIn({ instances, problem }: Seen, members: readonly string[] | undefined): readonly Obstacle[] {
  const reported = instances.filter(isTooOld).map(({ report }) => report.url);
  const old = reported.length > 0 ? reported : (members ?? []);
  if (old.length > 0) return old.map((by) => ({ reason: 'old-instance', by }));
  if (problem !== null) return [{ reason: 'no-reports', by: problem.message }];
  return members === undefined ? [{ reason: 'rebalance', by: '' }] : [];
}

/** A silent instance counts too, because it may only be paused or cut off. */
function isTooOld({ report }: Instance): boolean {
  const readsCompact = report.metrics.some(({ name }) => name === ENCODING_METRICS.readsCompact.name);
  return !readsCompact && report.services.some((service) => READERS.has(service));
}
