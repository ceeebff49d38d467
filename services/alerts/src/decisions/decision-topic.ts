import { setImmediate as nextTurn } from 'node:timers/promises';

import type { LogRecord, RecordReader } from '@tandem/log';
import { TopicFollower } from '@tandem/log/follow';
import {
  decodeDecisionOutline,
  episodeRecord,
  type NotificationDecision,
  notificationDecisionRecord,
} from '@tandem/records';
import type { Supervisor } from '@tandem/runtime/lifecycle';
import type { Metrics } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import { NFLOG_METRICS } from '../metrics/nflog.ts';
import { withLogTimeout } from '../time/log-timeout.ts';
import type { DecisionFilter } from './decision-filter.ts';
import { DecisionIndex } from './decision-index.ts';
import type { DecisionLabels, DecisionPosition } from './index-row.ts';

interface DecisionTopicOptions {
  readonly reader: RecordReader;
  /** Full name of the topic `notifications`. */
  readonly topic: string;
  /** Name of the alerts cluster. Decisions of other clusters on the same log are ignored. */
  readonly cluster: string;
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly supervisor: Supervisor;

  /** Limit on the estimated memory of the index. Defaults to 128 MiB. */
  readonly maxBytes?: number;
}

/** One page of matching decisions, newest first. */
export interface FoundDecisions {
  readonly decisions: readonly NotificationDecision[];
  /** The position to continue from. It is absent on the last page. */
  readonly next?: DecisionPosition | undefined;
  /** True if the index had caught up with the log as of the request. */
  readonly complete: boolean;
  /** Decisions before this time (Unix ms) were not searched, because they were too old or did not fit in memory. */
  readonly fromMs: number;
}

export interface DecisionQuery {
  readonly filter: DecisionFilter;
  readonly limit: number;
  readonly after?: DecisionPosition | undefined;
}

const MAX_AGE_MS = 30 * 86_400_000;
const DEFAULT_MAX_BYTES = 128 * 1_048_576;
/**
 * Time a query waits for the index to catch up. It is short because the index is either nearly current or far behind.
 */
const CATCH_UP_MS = 500;
/** Time a query waits for the records to be read. */
const READ_MS = 5000;
/** Decoding blocks the event loop, so batches are small and other work runs between them. */
const BATCH_BYTES = 262_144;

/** Searches the `notifications` topic through an in-memory index that follows it. */
export class DecisionTopic {
  readonly #options: DecisionTopicOptions;
  readonly #index: DecisionIndex;

  readonly #counts;
  readonly #ended = new AbortController();
  /** Serializes the batches of all partitions. */
  #turns: Promise<unknown> = Promise.resolve();
  #follower: TopicFollower | undefined;

  constructor(options: DecisionTopicOptions) {
    this.#options = options;

    this.#index = new DecisionIndex({ maxAgeMs: MAX_AGE_MS, maxBytes: options.maxBytes ?? DEFAULT_MAX_BYTES });
    this.#counts = options.metrics.instruments(NFLOG_METRICS);
    options.metrics.beforeRender(() => this.#measure());
  }

  /** Starts following the topic in the background. Results are marked incomplete until it has been read. */
  start(): void {
    const { clock, supervisor, reader, topic } = this.#options;
    this.#follower = new TopicFollower({
      log: reader,
      topic,
      supervisor,
      task: { name: `read ${topic}`, problem: 'cannot read the decision log, retrying', signal: this.#ended.signal },
      startOf: (partition) => reader.offsetAt(topic, partition, clock.now() - MAX_AGE_MS),
      maxBatchBytes: BATCH_BYTES,
      take: async ({ records, partition }) => {
        await (this.#turns = this.#turns.then(() => nextTurn()));
        for (const record of records) this.#apply(record, partition);
      },
      onRestart: (partition) => this.#index.forget(partition),
    });
    void this.#follower.start();
  }

  stop(): void {
    this.#ended.abort();
  }

  /** Finds decisions. Returns `log-away` if the records cannot be read in time. */
  async search({ filter, limit, after }: DecisionQuery): Promise<FoundDecisions | 'log-unavailable'> {
    const { clock, reader, topic } = this.#options;
    const complete =
      (await this.#withTimeout(CATCH_UP_MS, async (signal) => this.#follower?.readAllToEnd(signal))) ?? false;
    this.#index.evictExpired(clock.now());
    const fromMs = Math.max(clock.now() - MAX_AGE_MS, this.#index.completeFromMs);
    const { positions, more } = this.#index.search(filter, limit, after);
    const decisions = await this.#withTimeout(READ_MS, (signal) => readDecisions(reader, topic, positions, signal));
    if (decisions === undefined) return 'log-unavailable';
    return { decisions, next: more ? positions.at(-1) : undefined, complete, fromMs };
  }

  #apply(record: LogRecord, partition: number): void {
    if (episodeRecord.is(record.headers)) return;
    const decoded = decodeDecisionOutline(record);
    if (!decoded.ok) this.#counts.unreadable.inc();
    else if (decoded.value.cluster === this.#options.cluster) {
      this.#index.add(decoded.value, lazyDecode(record), { partition, offset: record.offset });
    }
  }

  /** Returns `undefined` if the work fails or takes longer than `ms`. */
  #withTimeout<T>(timeoutMs: number, work: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    return withLogTimeout(work, { clock: this.#options.clock, timeoutMs, signal: this.#ended.signal });
  }

  #measure(): void {
    this.#counts.indexed.set(this.#index.size);
    this.#counts.indexBytes.set(this.#index.bytes);
    this.#counts.indexOldest.set((this.#index.oldestMs ?? 0) / 1000);
  }
}

/** Decodes the full decision lazily and at most once. This should succeed, because its outline was readable. */
function lazyDecode(record: LogRecord): () => DecisionLabels {
  let whole: DecisionLabels | undefined;
  return () => {
    if (whole !== undefined) return whole;
    const decoded = notificationDecisionRecord.decode(record);
    whole = decoded.ok ? decoded.value : { groupLabels: {}, alerts: [] };
    return whole;
  };
}

/** Records up to this many offsets apart are fetched in one read. */
const MAX_GAP = 32;

/** An inclusive range of offsets in a partition. */
interface Run {
  readonly partition: number;
  readonly first: number;
  last: number;
}

/**
 * Reads decisions in the order of the given positions, skipping any that the log has deleted. Returns `undefined` if
 * the signal aborts first.
 */
async function readDecisions(
  reader: Pick<RecordReader, 'read'>,
  topic: string,
  positions: readonly DecisionPosition[],
  signal: AbortSignal,
): Promise<readonly NotificationDecision[] | undefined> {
  const requested = new Set(positions.map(positionKey));
  const byPosition = new Map<string, NotificationDecision>();
  const runs = groupIntoRuns(positions);
  await Promise.all(
    runs.map(async ({ partition, first, last }) => {
      const request = { topic, partition, from: first, until: last + 1, maxBatchBytes: BATCH_BYTES, signal };
      for await (const { records } of reader.read(request)) {
        for (const record of records) collect(record, partition);
      }
    }),
  );
  if (signal.aborted) return undefined;
  return positions.flatMap((position) => byPosition.get(positionKey(position)) ?? []);

  function collect(record: LogRecord, partition: number): void {
    const name = positionKey({ partition, offset: record.offset });
    if (!requested.has(name)) return;
    const decoded = notificationDecisionRecord.decode(record);
    if (decoded.ok) byPosition.set(name, decoded.value);
  }
}

function positionKey({ partition, offset }: Pick<DecisionPosition, 'partition' | 'offset'>): string {
  return `${partition}/${offset}`;
}

function groupIntoRuns(positions: readonly DecisionPosition[]): readonly Run[] {
  const runs: Run[] = [];
  for (const { partition, offset } of positions.toSorted((a, b) => a.partition - b.partition || a.offset - b.offset)) {
    const run = runs.at(-1);
    if (run?.partition === partition && offset - run.last <= MAX_GAP) run.last = offset;
    else runs.push({ partition, first: offset, last: offset });
  }
  return runs;
}
