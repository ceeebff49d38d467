import { endOffsets } from '@tandem/admin/read-topic';
import { type Instances, seriesOf } from '@tandem/admin/status/instances';
import type { Log } from '@tandem/log';
import { isBody, readHeader } from '@tandem/records';

interface ReceptionOptions {
  readonly log: Pick<Log, 'isSealed' | 'bounds' | 'partitions' | 'read'>;
  /** The full name of the topic `samples`. */
  readonly topic: string;
  /** A process without ingest has to learn from the reports of the others whether one is running. */
  readonly instances: (() => Promise<Instances>) | undefined;
  /** Only the embedded log has it. */
  readonly isLogFull?: (() => boolean) | undefined;
  /** Unix ms. */
  readonly now: () => number;
}

/** All partitions share an answer for this long. */
const ANSWER_MS = 2000;
/** An ingest that writes no reports shows itself by its samples, for the longest usual scrape interval. */
const FLOWING_MS = 60_000;

/** Tells whether senders can deliver samples. They cannot while `samples` is sealed, the log is full or no ingest runs. */
export class Reception {
  readonly #options: ReceptionOptions;
  #answer: { readonly atMs: number; readonly isOpen: Promise<boolean> } | undefined;
  /** Reports are optional, so their absence only counts once there have been some. */
  #hasSeenIngest = false;
  #isReportedFull = false;
  #ends: readonly number[] | undefined;
  #grewAtMs = -Infinity;

  constructor(options: ReceptionOptions) {
    this.#options = options;
  }

  /** Whether senders are refused for lack of space. What another process reports of that shows at a later call. */
  get isFull(): boolean {
    const { isLogFull, instances } = this.#options;
    if (isLogFull === undefined || instances === undefined) return isLogFull?.() === true;
    this.isOpen().catch(() => undefined);
    return this.#isReportedFull;
  }

  isOpen(): Promise<boolean> {
    const atMs = this.#options.now();
    if (this.#answer === undefined || Math.abs(atMs - this.#answer.atMs) >= ANSWER_MS)
      this.#answer = { atMs, isOpen: this.#ask() };
    return this.#answer.isOpen;
  }

  async #ask(): Promise<boolean> {
    const { log, topic, instances, isLogFull, now } = this.#options;
    if (await log.isSealed(topic)) return false;
    const reports = await instances?.();
    const disks = isLogFull === undefined ? [] : seriesOf<string>(reports?.instances ?? [], 'tandem_log_disk_full');
    this.#isReportedFull = disks.some(({ value }) => value > 0);
    if (this.#isReportedFull || isLogFull?.() === true) return false;
    if (reports === undefined || reports.problem?.kind === 'unusable') return true;
    const ingests = reports.instances.filter(({ report }) => report.services.includes('ingest'));
    this.#hasSeenIngest ||= ingests.length > 0;
    if (!this.#hasSeenIngest || ingests.some(({ isSilent }) => !isSilent)) {
      this.#ends = undefined;
      return true;
    }
    const ends = await endOffsets(log, topic);
    if (await this.#hasSamplesBetween(this.#ends ?? ends, ends)) this.#grewAtMs = now();
    this.#ends = ends;
    return Math.abs(now() - this.#grewAtMs) < FLOWING_MS;
  }

  /** Dedup and the commands append to the topic too, but never samples. */
  async #hasSamplesBetween(starts: readonly number[], ends: readonly number[]): Promise<boolean> {
    const { log, topic } = this.#options;
    for (const [partition, until] of ends.entries()) {
      const from = starts[partition] ?? until;
      if (from >= until) continue;
      for await (const { records } of log.read({ topic, partition, from, until }))
        if (records.some(({ headers }) => isBody(headers) && (readHeader(headers, 'samples') ?? 0) > 0)) return true;
    }
    return false;
  }
}
