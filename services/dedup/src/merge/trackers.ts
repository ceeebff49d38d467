import type { Position } from '../output/deduped-output.ts';
import type { SupplyingReplica } from '../output/sources.ts';
import type { FillerOptions } from './fill/filler.ts';
import { decodeMerge, streamState } from './stored-merge.ts';
import type { Stream, StreamState } from './stream.ts';
import { Tracker } from './tracker.ts';

/** A stream with a target that was too large to be filled is reported for this long. */
const DEGRADED_MS = 900_000;

/** Holds the trackers of a partition's streams, and gives them their ticks. */
export class Trackers {
  readonly #options: FillerOptions;
  readonly #byStream = new Map<string, Tracker>();
  /** Those that an election has reached at the current record. */
  #elected: Tracker[] = [];

  constructor(options: FillerOptions, restored: Iterable<StreamState>) {
    this.#options = options;
    for (const state of restored) this.#byStream.set(state.stream.id, new Tracker(options, state));
  }

  get all(): readonly Tracker[] {
    return [...this.#byStream.values()];
  }

  /** One message for each stream that has lately been over its budget. */
  get degraded(): readonly string[] {
    const sinceMs = this.#options.state.elections.nowMs - DEGRADED_MS;
    return this.all.flatMap(({ filler, state }) => {
      const { tenant, cluster } = state.stream.name;
      if (filler === undefined || filler.oversizedAtMs < sinceMs) return [];
      return `cluster "${cluster}" of tenant "${tenant}" may have gaps, because a target is too large to be filled`;
    });
  }

  get(streamId: string): Tracker | undefined {
    return this.#byStream.get(streamId);
  }

  /** Returns a stream's tracker, and starts one for an unknown stream. */
  open(streamId: string, describe: () => Stream): Tracker {
    let tracker = this.#byStream.get(streamId);
    if (tracker === undefined) {
      tracker = new Tracker(this.#options, streamState(describe(), undefined, decodeMerge(null)));
      this.#byStream.set(streamId, tracker);
    }
    return tracker;
  }

  forget(streamId: string): void {
    this.#byStream.delete(streamId);
  }

  /** Applies an election to a stream. */
  elect(tracker: Tracker, elected: SupplyingReplica, { transaction }: Pick<Position, 'transaction'>): void {
    if (tracker.state.elected !== undefined) transaction.afterCommit(() => this.#options.metrics.seams.inc());
    tracker.follow(elected);
    this.#elected.push(tracker);
  }

  /** Gives all streams a tick, or else those that have just had an election. Returns a promise only if some have work. */
  afterRecord(position: Position, isTick: boolean): Promise<void> | undefined {
    if (!isTick && this.#elected.length === 0) return undefined;
    const due = isTick ? this.all : this.#elected;
    this.#elected = [];
    return tickAll(due, position);
  }

  /** Returns the first stream for which a tick will have work even if no record comes, and the log time of that. */
  nextDue(): { readonly tenant: string; readonly atMs: number } | undefined {
    let first: ReturnType<Trackers['nextDue']>;
    for (const { filler, state } of this.#byStream.values()) {
      const atMs = filler?.dueAtMs ?? Infinity;
      if (atMs < (first?.atMs ?? Infinity)) first = { tenant: state.stream.name.tenant, atMs };
    }
    return first;
  }
}

function tickAll(trackers: readonly Tracker[], position: Position, from = 0): Promise<void> | undefined {
  for (let at = from; at < trackers.length; at++) {
    const ticking = trackers[at]?.tick(position);
    if (ticking !== undefined) return ticking.then(() => tickAll(trackers, position, at + 1));
  }
  return undefined;
}
