import type { SamplesHeaders } from '@tandem/records';

import type { TracedSample } from '../../data/traced-samples.ts';
import type { BodyRecord } from './contents.ts';
import { OracleSeam, type Succession } from './oracle-seams.ts';
import { OracleSteps } from './oracle-steps.ts';

/** A record that must be in `deduped`. */
export interface ExpectedRecord {
  /** Undefined for a sender without HA labels. */
  readonly cluster: string | undefined;
  readonly sourcePartition: number;
  readonly sourceOffset: number;
  /** Undefined for a sender without HA labels. */
  readonly epoch: number | undefined;
  readonly replica: string | undefined;
  /** The samples to forward, in order and without the replica label. */
  readonly samples: readonly TracedSample[];
}

/** An election that must be in `elections`. */
export interface ExpectedElection {
  readonly cluster: string;
  readonly epoch: number;
  readonly replica: string;
  readonly sourcePartition: number;
  readonly sourceOffset: number;
  /** The log time since the previous replica's last record. */
  readonly silenceMs: number | undefined;
}

export interface Expectation {
  readonly records: readonly ExpectedRecord[];
  readonly elections: readonly ExpectedElection[];
}

interface Term {
  epoch: number;
  replica: string;
  /** The log time of the elected replica's newest record. The next field covers all replicas. */
  receivedMs: number;
  seenMs: number;
  /**
   * The time it was silent while others sent. A pause of all replicas counts for at most half the failover timeout.
   */
  silentMs: number;
}

/** A record and its partition's clock. */
interface SeenRecord {
  readonly record: BodyRecord<SamplesHeaders>;
  readonly nowMs: number;
}

/**
 * Models dedup from its specification. The first replica seen is elected, and another replaces it after a silence of
 * the failover timeout in log time. The successor's earlier records are then replayed, and each series only moves
 * forward. The model has the whole log in memory and knows no batches or crashes.
 */
export class Oracle {
  readonly #failoverTimeoutMs: number;
  readonly #terms = new Map<string, Term>();
  readonly #clocks = new Map<number, number>();
  /** The newest forwarded timestamp of each series. */
  readonly #newestMs = new Map<string, number>();
  readonly #records: ExpectedRecord[] = [];
  readonly #elections: ExpectedElection[] = [];
  readonly #seen = new Map<string, SeenRecord[]>();
  readonly #seams = new Map<string, OracleSeam>();
  readonly #steps = new Map<string, OracleSteps>();

  constructor(failoverTimeoutMs: number) {
    this.#failoverTimeoutMs = failoverTimeoutMs;
  }

  /** The records of each partition must be in offset order. */
  judge(records: readonly BodyRecord<SamplesHeaders>[]): Expectation {
    for (const record of records) this.#judge(record);
    return { records: this.#records, elections: this.#elections };
  }

  #judge(record: BodyRecord<SamplesHeaders>): void {
    const { partition, headers, appendedMs } = record;
    const nowMs = Math.max(this.#clocks.get(partition) ?? -Infinity, appendedMs);
    this.#clocks.set(partition, nowMs);
    if (headers.pair === undefined) {
      this.#pass(record, undefined, (sample) => this.#isNewer(sample));
      return;
    }
    const { cluster } = headers.pair;
    const seen = this.#seen.get(cluster) ?? [];
    this.#seen.set(cluster, seen);
    seen.push({ record, nowMs });
    const epoch = this.#epochOf(record, headers.pair, nowMs);
    if (epoch === 'standby') return;
    this.#continue({ record, nowMs }, cluster, { epoch, replay: false });
  }

  /** Returns the epoch under which a record is forwarded. */
  #epochOf(
    record: BodyRecord<SamplesHeaders>,
    { cluster, replica }: { readonly cluster: string; readonly replica: string },
    nowMs: number,
  ): number | 'standby' {
    const term = this.#terms.get(cluster);
    const covering = this.#coveringOf({ record, nowMs }, cluster, replica, term);
    if (covering !== undefined) {
      this.#elect(record, { cluster, replica: covering }, nowMs);
      return 'standby';
    }
    if (term?.replica === replica) {
      Object.assign(term, { receivedMs: nowMs, seenMs: nowMs, silentMs: 0 });
      return term.epoch;
    }
    if (term !== undefined) {
      term.silentMs += Math.min(nowMs - term.seenMs, Math.floor(this.#failoverTimeoutMs / 2));
      term.seenMs = nowMs;
      if (term.silentMs < this.#failoverTimeoutMs) return 'standby';
    }
    return this.#elect(record, { cluster, replica }, nowMs);
  }

  /** Returns a replica that has the scrapes that the elected one lost. */
  #coveringOf(
    { record, nowMs }: SeenRecord,
    cluster: string,
    replica: string,
    term: Term | undefined,
  ): string | undefined {
    const steps = this.#steps.get(cluster) ?? new OracleSteps();
    this.#steps.set(cluster, steps);
    const timestampsMs = record.samples.map(({ timestampMs }) => timestampMs);
    return steps.observe({ replica, nowMs, timestampsMs }, term?.replica, term?.receivedMs ?? nowMs);
  }

  /** Returns the new epoch. */
  #elect(
    { partition, offset }: BodyRecord<SamplesHeaders>,
    { cluster, replica }: { readonly cluster: string; readonly replica: string },
    nowMs: number,
  ): number {
    const term = this.#terms.get(cluster);
    const silenceMs = term === undefined ? undefined : nowMs - term.receivedMs;
    const epoch = (term?.epoch ?? 0) + 1;
    this.#terms.set(cluster, { epoch, replica, receivedMs: nowMs, seenMs: nowMs, silentMs: 0 });
    this.#elections.push({ cluster, epoch, replica, sourcePartition: partition, sourceOffset: offset, silenceMs });
    if (term !== undefined) this.#replay(cluster, replica, { epoch, seenMs: term.receivedMs, nowMs });
    return epoch;
  }

  /** Replays the records that the successor sent as a standby. */
  #replay(cluster: string, replica: string, succession: Succession): void {
    const seam = new OracleSeam(succession, this.#passedOf(cluster));
    this.#seams.set(cluster, seam);
    for (const seen of (this.#seen.get(cluster) ?? []).slice(0, -1)) {
      const { record } = seen;
      if (record.headers.pair?.replica !== replica || record.appendedMs < seam.sinceMs) continue;
      this.#continue(seen, cluster, { epoch: succession.epoch, replay: true });
    }
  }

  /** Forwards a record of the elected replica, and stale markers for series that ended at the seam. */
  #continue(
    { record, nowMs }: SeenRecord,
    cluster: string,
    { epoch, replay }: { readonly epoch: number; readonly replay: boolean },
  ): void {
    const seam = this.#seams.get(cluster);
    if (seam?.isOpen(nowMs) !== true) {
      this.#pass(record, epoch, (sample) => this.#isNewer(sample));
      return;
    }
    this.#pass(record, epoch, (sample) => seam.admits(sample) && this.#isNewer(sample));
    if (replay) return;
    const orphans = new Map(seam.takeOrphans());
    for (const passed of this.#passedOf(cluster)) {
      if ((passed.epoch ?? 0) >= seam.epoch) continue;
      const markers = passed.samples.flatMap((sample) => {
        const timestampMs = orphans.get(sample.series);
        orphans.delete(sample.series);
        return timestampMs === undefined ? [] : [{ ...sample, timestampMs, value: NaN }];
      });
      this.#pass({ ...record, samples: markers }, epoch, (sample) => this.#isNewer(sample));
    }
  }

  #pass(
    record: BodyRecord<SamplesHeaders>,
    epoch: number | undefined,
    admits: (sample: TracedSample) => boolean,
  ): void {
    const { partition, offset, headers } = record;
    const samples = record.samples.filter(admits);
    if (samples.length === 0) return;
    const replica = headers.pair?.replica;
    this.#records.push({
      cluster: headers.pair?.cluster,
      sourcePartition: partition,
      sourceOffset: offset,
      epoch,
      replica,
      samples: samples.map(withoutReplica),
    });
  }

  #passedOf(cluster: string): readonly ExpectedRecord[] {
    return this.#records.filter((record) => record.cluster === cluster);
  }

  #isNewer({ series, timestampMs }: TracedSample): boolean {
    if (timestampMs <= (this.#newestMs.get(series) ?? -Infinity)) return false;
    this.#newestMs.set(series, timestampMs);
    return true;
  }
}

function withoutReplica(sample: TracedSample): TracedSample {
  return { ...sample, replica: '' };
}
