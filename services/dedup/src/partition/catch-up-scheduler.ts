import type { CatchUp, CatchUpOptions } from '../catch-up/catch-up.ts';
import type { Transaction } from '../core/transaction.ts';
import { FailoverCatchUp } from '../failover/failover-catch-up.ts';
import { endOfReading, type OpenSeam } from '../failover/open-seam.ts';
import { FillCatchUp } from '../fill/fill-catch-up.ts';
import type { FillStep } from '../fill/fill-plan.ts';
import type { WatermarkHold } from '../filter/watermark.ts';

/** The limit on concurrent catch-ups, which bounds memory when a whole site fails over. */
const MAX_READING = 4;

/** The work that a new owner of the partition would have to repeat. */
interface OpenCatchUps {
  readonly seams: readonly OpenSeam[];
  readonly fills: readonly FillStep[];
}

/**
 * Queues each stream's catch-ups and gives them turns. Only the first in a queue reads, each later one starts where
 * the previous one ends, and live records belong to the last.
 */
export class CatchUpScheduler {
  readonly #catchUps = new Map<string, (FailoverCatchUp | FillCatchUp)[]>();
  #turn = -1;
  readonly #getOptions: (cluster: string) => CatchUpOptions | undefined;
  readonly #onEnded: (cluster: string, transaction: Transaction) => void;

  /**
   * @param getOptions returns the options for a stream's catch-up, or `undefined` for an unknown stream
   * @param onEnded called when a vacant stream's catch-ups have finished, so that it can be stored without them
   */
  constructor(
    getOptions: (cluster: string) => CatchUpOptions | undefined,
    onEnded: (cluster: string, transaction: Transaction) => void,
  ) {
    this.#getOptions = getOptions;
    this.#onEnded = onEnded;
  }

  /** Returns the catch-up that a stream's live records belong to. */
  get(cluster: string): CatchUp | undefined {
    return this.#catchUps.get(cluster)?.at(-1);
  }

  /** The number of streams that have not yet reached the live position and committed. */
  get catchingUp(): number {
    let count = 0;
    for (const catchUps of this.#catchUps.values()) if (catchUps.some(({ caughtUp }) => !caughtUp)) count++;
    return count;
  }

  /** Returns a stream's incomplete seams and fills, oldest first. */
  openOf(cluster: string): OpenCatchUps {
    const catchUps = this.#catchUps.get(cluster) ?? [];
    return {
      seams: catchUps.flatMap((catchUp) => (catchUp instanceof FailoverCatchUp ? catchUp.seams : [])),
      fills: catchUps.flatMap((catchUp) => (catchUp instanceof FillCatchUp ? catchUp.plan : [])),
    };
  }

  /** Checks whether all of a stream's seams are closed at a log time, Unix ms. */
  seamIsOver(cluster: string, timestampMs: number): boolean {
    const last = this.#catchUps.get(cluster)?.findLast((catchUp) => catchUp instanceof FailoverCatchUp);
    return last === undefined || last.isPast(timestampMs);
  }

  /** Returns the holds that the catch-ups place on the watermark. */
  holds(nowMs: number): readonly WatermarkHold[] {
    const catchUps = [...this.#catchUps.values()].flat();
    return catchUps.map((catchUp) => catchUp.hold(nowMs)).filter((hold) => hold !== undefined);
  }

  /** Reopens the stored seams and fills after a takeover. */
  restore(cluster: string, { seams, fills }: OpenCatchUps): void {
    const opened = [
      ...seams.map((seam) => ({ offset: seam.offset, open: () => this.open(cluster, seam) })),
      ...fills.map((step) => ({ offset: step.offset, open: () => this.fill(cluster, step) })),
    ];
    for (const { open } of opened.sort((a, b) => a.offset - b.offset)) open();
  }

  /** Opens a seam in the stream's current failover catch-up, or in a new one. */
  open(cluster: string, seam: OpenSeam): void {
    const catchUp = this.#catchUps.get(cluster)?.at(-1);
    if (catchUp instanceof FailoverCatchUp) catchUp.add(seam);
    else this.#append(cluster, seam.offset, (options) => new FailoverCatchUp(options, [seam]));
  }

  /** Adds a step to the stream's current fill catch-up, or to a new one. */
  fill(cluster: string, step: FillStep): void {
    const catchUp = this.#catchUps.get(cluster)?.at(-1);
    if (catchUp instanceof FillCatchUp) catchUp.add(step);
    else this.#append(cluster, step.offset, (options) => new FillCatchUp(options, [step]));
  }

  close(cluster: string): void {
    this.#catchUps.delete(cluster);
  }

  /** Ends a stream at an offset. Its catch-ups still read up to there and emit any waiting samples. */
  vacate(cluster: string, at: Pick<OpenSeam, 'offset' | 'electedAtMs' | 'epoch'>): void {
    const catchUp = this.get(cluster);
    if (catchUp === undefined) return;
    if (catchUp.joined && !catchUp.hasDelayedSamples) this.close(cluster);
    else this.open(cluster, endOfReading(at));
  }

  /** Resolves when a catch-up has a step ready. Returns `undefined` if none is reading. */
  ready(): Promise<unknown> | undefined {
    const waiting = this.#reading().map((catchUp) => catchUp.ready());
    return waiting.length === 0 ? undefined : Promise.race(waiting);
  }

  /** Runs one step of a ready catch-up, in round-robin order. */
  async step(transaction: Transaction, nextOffset: number): Promise<void> {
    const reading = this.#reading();
    const next =
      reading.find((catchUp, index) => catchUp.isReady && index > this.#turn) ??
      reading.find((catchUp) => catchUp.isReady);
    if (next === undefined) return;
    this.#turn = reading.indexOf(next);
    await next.step(transaction, nextOffset);
    for (const [cluster, catchUps] of this.#catchUps) {
      if (catchUps[0]?.isFinished === true) this.#leave(cluster, catchUps);
      if (catchUps[0] === next && isAtEnd(next)) this.#finish(cluster, next, transaction);
    }
  }

  /** Closes a vacant stream's finished catch-up after the commit, unless the stream has resumed by then. */
  #finish(cluster: string, catchUp: CatchUp, transaction: Transaction): void {
    this.#onEnded(cluster, transaction);
    transaction.afterCommit(() => {
      if (this.get(cluster) === catchUp && isAtEnd(catchUp)) this.close(cluster);
    });
  }

  #append(cluster: string, offset: number, make: (options: CatchUpOptions) => FailoverCatchUp | FillCatchUp): void {
    const options = this.#getOptions(cluster);
    if (options === undefined) return;
    const catchUps = this.#catchUps.get(cluster) ?? [];
    catchUps.at(-1)?.endAt(offset);
    catchUps.push(make(options));
    this.#catchUps.set(cluster, catchUps);
    this.#leave(cluster, catchUps);
  }

  /** Removes finished catch-ups from the front of a queue. */
  #leave(cluster: string, catchUps: (FailoverCatchUp | FillCatchUp)[]): void {
    while (catchUps[0]?.isFinished === true) catchUps.shift();
    if (catchUps.length === 0) this.#catchUps.delete(cluster);
  }

  /** Returns the catch-ups that may read, preferring the ones that have started. */
  #reading(): readonly CatchUp[] {
    const lagging: CatchUp[] = [];
    for (const [catchUp] of this.#catchUps.values())
      if (catchUp !== undefined && !catchUp.joined) lagging.push(catchUp);
    const started = lagging.filter(({ hasBegun }) => hasBegun);
    return [...started, ...lagging.filter(({ hasBegun }) => !hasBegun)].slice(0, MAX_READING);
  }
}

function isAtEnd(catchUp: CatchUp): boolean {
  return catchUp instanceof FailoverCatchUp && catchUp.isAtEnd;
}
