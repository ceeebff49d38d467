import type { MergeReason } from '@tandem/records';
import { compressAs, encodingOf, staleMarkers } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';
import { inTurn } from '@tandem/runtime/time';

import { readBody } from '../../output/bodies.ts';
import { bodyOf, writeDeduped, writeWaited } from '../../output/deduped-output.ts';
import type { Origin } from '../../output/emitted-targets.ts';
import { tallyKeyOf } from '../../output/tally.ts';
import type { ReplicaRecord } from '../../replica-record.ts';
import type { Moment } from '../moment.ts';
import type { Listed } from '../sent/listed.ts';

/** Why and in whose name some samples are emitted. */
export interface Cause {
  readonly reason: MergeReason;
  readonly origin: Origin;
  /** Whether they continue a cohort from before the election. Otherwise they have waited, or fill a hole. */
  readonly isCaughtUp: boolean;
}

/** What is emitted from one record: some of its samples, or stale markers for some of its series. */
interface Selection extends Cause {
  readonly sent: Listed;
  /** Orders the selections of one record. */
  readonly name: string;
  readonly round: number;
  readonly positions: number[];
  /** The timestamp for each row. */
  readonly markers: Map<number, number>;
}

/** Collects what the decisions of one moment emit, and writes it record by record. */
export class Emission {
  /** The number of samples and markers so far. */
  samples = 0;
  readonly #moment: Moment;
  /** A series' samples may have to leave in another order than their records came, so each round is in log order. */
  readonly #selections = new Map<string, Selection>();
  /** Where the newest sample of each row of the current cohort is. */
  readonly #newest = new Map<number, { readonly selection: Selection; readonly position: number }>();
  /** The last selection and its cause, which is either for samples or for markers. */
  #current: Selection | undefined;
  #cause: Cause | undefined;

  constructor(moment: Moment) {
    this.#moment = moment;
  }

  /** Says that the earlier cohorts have no more to add. */
  nextCohort(): void {
    this.#newest.clear();
  }

  addSample(row: number, sent: Listed, position: number, cause: Cause): void {
    this.#select(row, sent, position, cause, 'samples').positions.push(position);
  }

  /** Adds samples whose series get all their samples of this moment in the order of the log, and for one reason. */
  addInOrder(sent: Listed, positions: readonly number[], cause: Cause): void {
    const selection = this.#open(0, sent, cause, 'samples');
    for (const position of positions) selection.positions.push(position);
    this.samples += positions.length;
  }

  /** @param sent a record with the series' labels */
  addMarker(row: number, sent: Listed, timestampMs: number, cause: Cause): void {
    const kind = `markers ${cause.origin.replica} ${cause.origin.seenMs}`;
    this.#select(row, sent, Infinity, cause, kind).markers.set(row, timestampMs);
  }

  async write(): Promise<void> {
    const { reader, options } = this.#moment;
    const all = [...this.#selections.values()].filter(({ positions, markers }) => positions.length + markers.size > 0);
    all.sort((a, b) => a.round - b.round || compare(a, b));
    for (let from = 0, to = 0; from < all.length; from = to) {
      while (all[to]?.round === all[from]?.round) to++;
      const round = new Map<Listed, Selection[]>();
      for (const selection of all.slice(from, to)) entryOf(round, selection.sent, () => []).push(selection);
      for await (const { sent, entry } of reader.fetch([...round.keys()])) {
        for (const selection of round.get(sent) ?? []) {
          const isWritten = entry && (await inTurn(() => this.#write(entry, selection), options.clock));
          if (isWritten !== true) reportLost(this.#moment);
        }
      }
    }
  }

  #select(row: number, sent: Listed, position: number, cause: Cause, kind: string): Selection {
    this.samples++;
    const before = this.#newest.get(row);
    let selection = this.#open(before?.selection.round ?? 0, sent, cause, kind);
    // Within a record, a series' samples leave in the order in which they came.
    if (before !== undefined && (compare(before.selection, selection) || before.position - position) > 0) {
      selection = this.#open(selection.round + 1, sent, cause, kind);
    }
    this.#newest.set(row, { selection, position });
    return selection;
  }

  #open(round: number, sent: Listed, cause: Cause, kind: string): Selection {
    const current = this.#current;
    if (this.#cause === cause && current?.sent === sent && current.round === round) return current;
    const name = `${kind} ${cause.reason} ${cause.isCaughtUp}`;
    const id = `${round} ${sent.offset} ${name}`;
    const selection = this.#selections.get(id) ?? { ...cause, sent, name, round, positions: [], markers: new Map() };
    this.#selections.set(id, selection);
    this.#cause = cause;
    return (this.#current = selection);
  }

  #write(entry: ReplicaRecord, selection: Selection): boolean {
    if (selection.markers.size > 0) return this.#writeMarkers(entry, selection);
    const { options, transaction, offset } = this.#moment;
    const { positions, origin, reason, isCaughtUp } = selection;
    const how = { epoch: origin.epoch, seenMs: origin.seenMs, reason, fill: isCaughtUp ? undefined : offset };
    return writeWaited(options, transaction, entry, positions, how);
  }

  /** Writes the stale markers that no replica has: for a dead one, or for series that the new source never had. */
  #writeMarkers(entry: ReplicaRecord, { markers: waiting, origin, reason }: Selection): boolean {
    const { options, stream, view, transaction, offset } = this.#moment;
    const body = bodyOf(options, entry);
    const markerOf = (high: number, low: number): number | undefined => {
      const row = view.table.find(high, low);
      const timestampMs = waiting.get(row);
      waiting.delete(row);
      return timestampMs;
    };
    const result = readBody(body, options.settings, (protocol, data) =>
      staleMarkers(protocol, data, { replicaLabel: body.replicaLabel, markerOf }),
    );
    if (!result.ok) return false;
    const { markers, minTimestampMs, maxTimestampMs } = result;
    const { replica, epoch, seenMs } = origin;
    const { nowMs } = view.situation;
    const value = compressAs(encodingOf(body.value ?? new Uint8Array()), result.body);
    const part = { value, samples: markers, minTimestampMs, maxTimestampMs };
    const headers = {
      ...entry.headers,
      pair: { ...entry.headers.pair, cluster: stream.name.cluster, replica },
      receivedAtMs: nowMs,
    };
    const cause = { offset, key: stream.key, timestampMs: nowMs };
    writeDeduped(options, transaction, cause, { headers, epoch, seenMs, reason, part });
    transaction.tally.count(tallyKeyOf(cause, headers, epoch), { emitted: markers, markers });
    transaction.afterCommit(() => options.metrics.orphans.inc(markers));
    return true;
  }
}

export function reportLost({ transaction, options, stream }: Moment): void {
  transaction.afterCommit(() => {
    options.metrics.fillForgotten.inc();
    options.logger.warn({ ...stream.name }, 'cannot fill a hole: the record with its samples can no longer be read');
  });
}

function compare(one: Selection, other: Selection): number {
  return one.sent.offset - other.sent.offset || Number(one.name > other.name) - Number(one.name < other.name);
}
