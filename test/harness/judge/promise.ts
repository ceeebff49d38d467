import type { Sample } from '../data/samples.ts';
import type { Findings } from './findings.ts';

/** The share by which scrapes may be early or late. */
const JITTER = 0.05;
/** The first minutes of a series may be missing unless all replicas have it. */
const DISCOVERY_MS = 300_000;

/** A sample that a replica sent. NaN is a stale marker, here and in the output. */
export interface Delivered extends Sample {
  readonly arrivedAtMs: number;
}

/** The time from one interval before a hole to one after it, Unix ms. */
export interface Hole {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface SeriesCase {
  readonly name: string;
  readonly isCounter: boolean;
  /** Each replica's samples in order of arrival, including repeats. The list is empty if it lacks the series. */
  readonly replicas: readonly (readonly Delivered[])[];
  readonly output: readonly Sample[];
  /** The timestamps of the other series of its target in the output. A scrape that came out may lack this one. */
  readonly scrapesMs?: readonly number[];
  /** This is set if its scrape's `up` goes to another cluster, or nowhere. */
  readonly lacksUp?: boolean;
  /** Samples that arrived later may still be on their way to the output. By default all are due. */
  readonly dueAtMs?: number;
  /** Whether a replica's sample is not promised for a hole, because it is a standby's and two faults coincide there. */
  readonly isUnpromised?: (sample: Delivered, replica: number, hole: Hole) => boolean;
  /** Whether a replica went on sending between two arrivals, and had no failed scrape of the series' target. */
  readonly wasLive?: (replica: number, fromMs: number, toMs: number) => boolean;
  /** Compares an output value with a sent one, for stores that round. */
  readonly isSameValue?: (output: number, sent: number) => boolean;
}

/** Lists where a series' output breaks the guide's promise. It knows nothing of elections or of how dedup works. */
export function judgePromise(given: SeriesCase, findings: Findings): void {
  new SeriesJudge(given, findings).judge();
}

/**
 * Returns the median step between a replica's real samples, or undefined if no replica has two. Where the series was
 * absent in between, the step ends at the stale marker, which has the time of the next scrape.
 */
export function intervalOf(replicas: SeriesCase['replicas']): number | undefined {
  const stepsMs = replicas.flatMap((sent) => {
    const markers = sent.filter(isMarker);
    return neighbours(realOf(sent)).map(([a, b]) => {
      const marker = markers.find(({ timestampMs }) => timestampMs > a.timestampMs && timestampMs < b.timestampMs);
      return (marker ?? b).timestampMs - a.timestampMs;
    });
  });
  return stepsMs.toSorted((a, b) => a - b)[(stepsMs.length - 1) >> 1];
}

/** Returns the first copy of each real sample, by ascending timestamp. */
export function realOf(sent: readonly Delivered[]): readonly Delivered[] {
  const lastFirst = sent.filter((sample) => !isMarker(sample)).toReversed();
  const firstCopies = new Map(lastFirst.map((sample) => [sample.timestampMs, sample]));
  return [...firstCopies.values()].toSorted((a, b) => a.timestampMs - b.timestampMs);
}

export function isMarker({ value }: Sample): boolean {
  return Number.isNaN(value);
}

export function neighbours<T>(list: readonly T[]): readonly (readonly [T, T])[] {
  return list.slice(1).map((item, at) => [list[at] ?? item, item]);
}

/** An output sample, with the replicas that sent it and its first arrival. */
interface Traced extends Delivered {
  readonly sources: readonly number[];
}

/** A sample that a replica sent and the output lacks. */
interface Unused extends Delivered {
  /** Why it is not promised, as the end of a sentence about it. */
  readonly excuse: string | undefined;
}

const WOULD_FALL = 'would make a counter fall';
const LACKED_BY_SCRAPE = 'is not in the scrape that came out';

class SeriesJudge {
  readonly #given: SeriesCase;
  readonly #findings: Findings;
  readonly #real: readonly (readonly Delivered[])[];
  /** It is infinite while unknown, so that no step counts as a gap. */
  readonly #intervalMs: number;
  readonly #output: readonly Traced[];

  constructor(given: SeriesCase, findings: Findings) {
    this.#given = given;
    this.#findings = findings;
    this.#real = given.replicas.map(realOf);
    this.#intervalMs = intervalOf(given.replicas) ?? Infinity;
    this.#output = traced(given);
  }

  judge(): void {
    const real = this.#output.filter((sample) => !isMarker(sample));
    for (const sample of real) if (sample.sources.length === 0) this.#add('a sample that no replica sent', sample);
    for (const [a, b] of neighbours(this.#output)) {
      if (b.timestampMs === a.timestampMs) this.#add('a sample twice', b);
      else if (b.timestampMs < a.timestampMs) this.#add('a series goes back', a, b);
      else if (isMarker(b)) this.#judgeMarker(a, b);
    }
    for (const [a, b] of neighbours(real)) {
      this.#judgeGap(a, b);
      if (isChangeOfSource(a, b)) this.#judgeChange(a, b);
    }
    this.#judgeBeginning(real[0]);
    this.#judgeEnd(real.at(-1));
  }

  #judgeGap(a: Traced, b: Traced): void {
    if (b.timestampMs - a.timestampMs <= this.#widestMs) return;
    const untilMs = b.timestampMs - this.#intervalMs / 2;
    const fillers = this.#unusedAfter(a, b, untilMs).map((one) =>
      this.#fits(one, b) ? one : { ...one, excuse: WOULD_FALL },
    );
    const filler = this.#firstPromised(fillers, 'a gap whose filler');
    if (filler !== undefined) this.#add('a gap that a replica could fill', a, filler, b);
  }

  #judgeMarker(last: Traced, marker: Traced): void {
    if (isMarker(last)) {
      // vmagent ends a series at a failed scrape, and again if the next good one lacks it. The plain way stores both.
      const hasOneSentBoth = marker.sources.some((replica) => last.sources.includes(replica));
      if (!hasOneSentBoth) this.#add('a series ends twice', last, marker);
      return;
    }
    const untilMs = last.timestampMs + 1.5 * this.#intervalMs;
    // The marker of a failed scrape passes on arrival, and stands until the standby's next scrape.
    const isOfSource = marker.sources.some((replica) => last.sources.includes(replica));
    const unused = isOfSource ? [] : this.#unusedAfter(last, marker, untilMs);
    const next = this.#firstPromised(unused, 'an end whose next sample');
    if (next !== undefined) this.#add('a series ends while a replica has it', last, marker, next);
    const isNear = ({ timestampMs }: Sample): boolean => Math.abs(timestampMs - last.timestampMs) < this.#intervalMs;
    const holders = this.#real.filter((own) => own.some(isNear));
    const isLacking = this.#given.scrapesMs?.includes(marker.timestampMs) === true;
    if (marker.sources.length === 0 && holders.length > 1 && !isLacking)
      this.#add('a stale marker that no replica sent', marker);
  }

  #judgeChange(a: Traced, b: Traced): void {
    const leastMs = this.#intervalMs < Infinity ? 0.5 * (1 - JITTER) * this.#intervalMs : 0;
    if (b.timestampMs - a.timestampMs < leastMs) this.#add('two replicas within half an interval', a, b);
    if (this.#fits(a, b)) return;
    const isReset = ([p, q]: readonly [Sample, Sample]): boolean =>
      q.value < p.value && p.timestampMs <= b.timestampMs && q.timestampMs >= a.timestampMs;
    if (!this.#real.some((own) => neighbours(own).some(isReset))) this.#add('a false counter reset', a, b);
  }

  #judgeBeginning(first: Sample | undefined): void {
    const startsMs = this.#real.map((own) => own[0]?.timestampMs ?? Infinity);
    const fromMs = Math.min(Math.max(...startsMs), Math.min(...startsMs) + DISCOVERY_MS);
    const untilMs = (first?.timestampMs ?? Infinity) - this.#widestMs;
    const earlier = this.#due(this.#real.flat())
      .filter(({ timestampMs }) => timestampMs < untilMs)
      .map((sample): Unused => {
        if (sample.timestampMs < fromMs) return { ...sample, excuse: 'came before all replicas had the series' };
        return { ...sample, excuse: this.#isInScrapes(sample) ? undefined : LACKED_BY_SCRAPE };
      });
    const missed = this.#firstPromised(earlier, 'a late beginning whose first sample');
    if (missed !== undefined) this.#add(first === undefined ? 'a series is missing' : 'a series begins late', missed);
  }

  #judgeEnd(last: Sample | undefined): void {
    if (last === undefined) return;
    const later = this.#due(this.#real.flatMap((own) => own.slice(2)))
      .filter(({ timestampMs }) => timestampMs - last.timestampMs > this.#widestMs)
      .map((sample) => ({ ...sample, excuse: this.#misfitOf(last, sample) }));
    const left = this.#firstPromised(later, 'an end whose next sample');
    if (left !== undefined) this.#add('a series stops while a replica delivers it', last, left);
    const newest = this.#given.replicas.flatMap((sent) => sent.slice(-1));
    const haveEnded = this.#due(newest).filter(isMarker).length === newest.length;
    if (haveEnded && this.#output.at(-1) === last) this.#add('a series that all replicas ended goes on', last);
  }

  /** Returns the first sample without an excuse. If all have one, it counts that of the first. */
  #firstPromised(samples: readonly Unused[], what: string): Unused | undefined {
    const promised = samples.find(({ excuse }) => excuse === undefined);
    const excuse = samples[0]?.excuse;
    if (promised === undefined && excuse !== undefined) this.#findings.excuses.add(`${what} ${excuse}`);
    return promised;
  }

  /** Returns the samples up to a time that could follow `last`. The promise begins at a replica's third sample. */
  #unusedAfter(last: Traced, next: Traced, untilMs: number): readonly Unused[] {
    const fromMs = last.timestampMs + this.#intervalMs / 2;
    const hole = { fromMs: last.timestampMs - this.#intervalMs, toMs: next.timestampMs + this.#intervalMs };
    return this.#given.replicas.flatMap((sent, replica) => {
      const excuseOf = (sample: Delivered, position: number): string | undefined => {
        if (position < 2) return "is one of a replica's first two";
        const accepted = last.sources.includes(replica) ? undefined : this.#acceptedLoss(sample, last, next);
        if (accepted !== undefined) return accepted;
        if (this.#followsCommonFailure(sample, sent, last)) return 'follows a failure of both replicas';
        const isContinued = isMarker(next) && last.sources.includes(replica);
        if (sample.arrivedAtMs > next.arrivedAtMs && !isContinued) return 'came too late';
        const isUnpromised = this.#given.isUnpromised?.(sample, replica, hole) === true;
        return this.#misfitOf(last, sample) ?? (isUnpromised ? "is a standby's while two faults coincide" : undefined);
      };
      return (this.#real[replica] ?? []).flatMap((sample, position) =>
        sample.timestampMs >= fromMs && sample.timestampMs <= untilMs
          ? { ...sample, excuse: excuseOf(sample, position) }
          : [],
      );
    });
  }

  #misfitOf(last: Sample, sample: Sample): string | undefined {
    if (!this.#fits(last, sample)) return WOULD_FALL;
    return this.#isInScrapes(sample) ? undefined : LACKED_BY_SCRAPE;
  }

  /** Returns why dedup need not fill the hole after `last` with `sample`, if a plain tracker leaves that hole too. */
  #acceptedLoss(sample: Sample, last: Traced, next: Traced): string | undefined {
    const { lacksUp, wasLive } = this.#given;
    const marker = this.#output.find(({ timestampMs }) => timestampMs > last.timestampMs);
    if (marker !== undefined && isMarker(marker) && marker.sources.length > 0) {
      if (lacksUp === true) return 'follows a failed scrape without an up';
      return sample.timestampMs <= marker.timestampMs ? 'is older than the failed scrape' : undefined;
    }
    const hasSkipped = (replica: number): boolean =>
      next.sources.includes(replica) && wasLive?.(replica, last.arrivedAtMs, next.arrivedAtMs) === true;
    return last.sources.some(hasSkipped) ? 'is of a scrape that a live replica has skipped' : undefined;
  }

  /**
   * If a target was down for both replicas, the output may follow one of them throughout, as the plain way does. The
   * other's first good scrape is then not promised.
   */
  #followsCommonFailure(sample: Sample, sent: readonly Sample[], last: Sample): boolean {
    const own = sent.findLast(({ timestampMs }) => timestampMs < sample.timestampMs);
    const stored = this.#output.find(({ timestampMs }) => timestampMs > last.timestampMs);
    if (own === undefined || stored === undefined || !isMarker(own) || !isMarker(stored)) return false;
    return stored.sources.some((replica) => this.#given.replicas[replica] !== sent);
  }

  /** Dedup need not emit a sample if it emitted a scrape of that target nearby which lacks the series. */
  #isInScrapes(sample: Sample): boolean {
    const { scrapesMs = [], output } = this.#given;
    const has = (atMs: number): boolean => output.some((own) => own.timestampMs === atMs && !isMarker(own));
    return !scrapesMs.some((atMs) => Math.abs(atMs - sample.timestampMs) < this.#intervalMs && !has(atMs));
  }

  #due(samples: readonly Delivered[]): readonly Delivered[] {
    return samples.filter(({ arrivedAtMs }) => arrivedAtMs <= (this.#given.dueAtMs ?? Infinity));
  }

  /** A sample that would make a counter fall may be skipped. */
  #fits(earlier: Sample, later: Sample): boolean {
    return !this.#given.isCounter || later.value >= earlier.value;
  }

  get #widestMs(): number {
    return 1.5 * (1 + JITTER) * this.#intervalMs;
  }

  #add(kind: string, ...samples: readonly Sample[]): void {
    const texts = samples.map(({ timestampMs, value }) => `${timestampMs}=${value}`);
    this.#findings.add(kind, `${this.#given.name} every ${this.#intervalMs} ms: ${texts.join(', ')}`);
  }
}

/** Replicas may send the very same sample, if the target stamps it. */
function isChangeOfSource({ sources: before }: Traced, { sources: after }: Traced): boolean {
  return before.length > 0 && after.length > 0 && !after.some((replica) => before.includes(replica));
}

/** A marker that dedup wrote has no arrival, so every sample counts as in time for it. */
function traced({ replicas, output, isSameValue = Object.is }: SeriesCase): readonly Traced[] {
  const byTime = new Map<number, (Delivered & { readonly replica: number })[]>();
  for (const [replica, sent] of replicas.entries()) {
    for (const one of sent) byTime.set(one.timestampMs, [...(byTime.get(one.timestampMs) ?? []), { ...one, replica }]);
  }
  return output.map(({ timestampMs, value }) => {
    const copies = (byTime.get(timestampMs) ?? []).filter((one) => isSameValue(value, one.value));
    const arrivedAtMs = Math.min(...copies.map((one) => one.arrivedAtMs));
    return { timestampMs, value, arrivedAtMs, sources: copies.map(({ replica }) => replica) };
  });
}
