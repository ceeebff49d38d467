import { type FillStep } from '../election/fill/fill-plan.ts';
import { type WatermarkHold } from '../election/watermark.ts';

import { FillLane } from '../fill/fill-lane.ts';
import { type Transaction } from '../transaction.ts';
import { ClusterLane, type LaneOptions } from './cluster-lane.ts';
import { type Lane } from './lane.ts';
import { endOfReading, type OpenSeam } from './open-seam.ts';

/** The limit on concurrent catch-ups, which bounds memory when a whole site fails over. */
const READING_AT_ONCE = 4;

/** The work that a new owner of the partition would have to repeat. */
export interface OpenLanes {
  readonly seams: readonly OpenSeam[];
  readonly fills: readonly FillStep[];
}

/**
 * Queues each stream's catch-ups and gives them turns. Only the first in a queue reads, each later one starts where
 * the previous one ends, and live records belong to the last.
 */
export class ClusterLanes {
  readonly #lanes = new Map<string, (ClusterLane | FillLane)[]>();
  #turn = -1;
  readonly #optionsOf: (cluster: string) => LaneOptions | undefined;
  readonly #onEnded: (cluster: string, transaction: Transaction) => void;

  /**
   * @param optionsOf returns the options for a stream's catch-up, or `undefined` for an unknown stream
   * @param onEnded called when a vacant stream's catch-ups have finished, so that it can be stored without them
   */
  constructor(
    optionsOf: (cluster: string) => LaneOptions | undefined,
    onEnded: (cluster: string, transaction: Transaction) => void,
  ) {
    this.#optionsOf = optionsOf;
    this.#onEnded = onEnded;
  }

  /** Returns the catch-up that a stream's live records belong to. */
  get(cluster: string): Lane | undefined {
    return this.#lanes.get(cluster)?.at(-1);
  }

  /** The number of streams that have not yet reached the live position and committed. */
  get catchingUp(): number {
    let count = 0;
    for (const lanes of this.#lanes.values()) if (lanes.some(({ caughtUp }) => !caughtUp)) count++;
    return count;
  }

  /** Returns a stream's incomplete seams and fills, oldest first. */
  openOf(cluster: string): OpenLanes {
    const lanes = this.#lanes.get(cluster) ?? [];
    return {
      seams: lanes.flatMap((lane) => (lane instanceof ClusterLane ? lane.seams : [])),
      fills: lanes.flatMap((lane) => (lane instanceof FillLane ? lane.plan : [])),
    };
  }

  /** Checks whether all of a stream's seams are closed at a log time, Unix ms. */
  seamIsOver(cluster: string, timestampMs: number): boolean {
    const last = this.#lanes.get(cluster)?.findLast((lane) => lane instanceof ClusterLane);
    return last === undefined || last.isPast(timestampMs);
  }

  /** Returns the holds that the catch-ups place on the watermark. */
  holds(nowMs: number): readonly WatermarkHold[] {
    const lanes = [...this.#lanes.values()].flat();
    return lanes.map((lane) => lane.hold(nowMs)).filter((hold) => hold !== undefined);
  }

  /** Reopens the stored seams and fills after a takeover. */
  restore(cluster: string, { seams, fills }: OpenLanes): void {
    const opened = [
      ...seams.map((seam) => ({ offset: seam.offset, open: () => this.open(cluster, seam) })),
      ...fills.map((step) => ({ offset: step.offset, open: () => this.fill(cluster, step) })),
    ];
    for (const { open } of opened.sort((a, b) => a.offset - b.offset)) open();
  }

  /** Opens a seam in the stream's current failover catch-up, or in a new one. */
  open(cluster: string, seam: OpenSeam): void {
    const lane = this.#lanes.get(cluster)?.at(-1);
    if (lane instanceof ClusterLane) lane.add(seam);
    else this.#append(cluster, seam.offset, (options) => new ClusterLane(options, [seam]));
  }

  /** Adds a step to the stream's current fill catch-up, or to a new one. */
  fill(cluster: string, step: FillStep): void {
    const lane = this.#lanes.get(cluster)?.at(-1);
    if (lane instanceof FillLane) lane.add(step);
    else this.#append(cluster, step.offset, (options) => new FillLane(options, [step]));
  }

  close(cluster: string): void {
    this.#lanes.delete(cluster);
  }

  /** Ends a stream at an offset. Its catch-ups still read up to there and emit any waiting samples. */
  vacate(cluster: string, at: Pick<OpenSeam, 'offset' | 'electedAtMs' | 'epoch'>): void {
    const lane = this.get(cluster);
    if (lane === undefined) return;
    if (lane.joined && !lane.owes) this.close(cluster);
    else this.open(cluster, endOfReading(at));
  }

  /** Resolves when a catch-up has a step ready. Returns `undefined` if none is reading. */
  ready(): Promise<unknown> | undefined {
    const waiting = this.#reading().map((lane) => lane.ready());
    return waiting.length === 0 ? undefined : Promise.race(waiting);
  }

  /** Runs one step of a ready catch-up, in round-robin order. */
  async step(transaction: Transaction, nextOffset: number): Promise<void> {
    const reading = this.#reading();
    const next =
      reading.find((lane, index) => lane.isReady && index > this.#turn) ?? reading.find((lane) => lane.isReady);
    if (next === undefined) return;
    this.#turn = reading.indexOf(next);
    await next.step(transaction, nextOffset);
    for (const [cluster, lanes] of this.#lanes) {
      if (lanes[0]?.isFinished === true) this.#leave(cluster, lanes);
      if (lanes[0] === next && isAtEnd(next)) this.#end(cluster, next, transaction);
    }
  }

  /** Closes a vacant stream's finished catch-up after the commit, unless the stream has resumed by then. */
  #end(cluster: string, lane: Lane, transaction: Transaction): void {
    this.#onEnded(cluster, transaction);
    transaction.afterwards(() => {
      if (this.get(cluster) === lane && isAtEnd(lane)) this.close(cluster);
    });
  }

  #append(cluster: string, offset: number, make: (options: LaneOptions) => ClusterLane | FillLane): void {
    const options = this.#optionsOf(cluster);
    if (options === undefined) return;
    const lanes = this.#lanes.get(cluster) ?? [];
    lanes.at(-1)?.endAt(offset);
    lanes.push(make(options));
    this.#lanes.set(cluster, lanes);
    this.#leave(cluster, lanes);
  }

  /** Removes finished catch-ups from the front of a queue. */
  #leave(cluster: string, lanes: (ClusterLane | FillLane)[]): void {
    while (lanes[0]?.isFinished === true) lanes.shift();
    if (lanes.length === 0) this.#lanes.delete(cluster);
  }

  /** Returns the catch-ups that may read, preferring the ones that have started. */
  #reading(): readonly Lane[] {
    const behind: Lane[] = [];
    for (const [lane] of this.#lanes.values()) if (lane !== undefined && !lane.joined) behind.push(lane);
    const begun = behind.filter(({ hasBegun }) => hasBegun);
    return [...begun, ...behind.filter(({ hasBegun }) => !hasBegun)].slice(0, READING_AT_ONCE);
  }
}

function isAtEnd(lane: Lane): boolean {
  return lane instanceof ClusterLane && lane.isAtEnd;
}
