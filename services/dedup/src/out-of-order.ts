import { isFarAhead } from './election/clock-ahead.ts';
import { type SeamFindings } from './election/seam-table.ts';
import { type ItemView, type SeriesTracker } from '@tandem/remote-write';
import { type SampleList, type SampleOrder, type SeriesTable } from '@tandem/prometheus/series';
import { type DoubtfulSample } from './emitted-samples.ts';

/** What becomes of a sample that is older than its series' last one, and was not let through before. */
export type OutOfOrderRule = 'drop' | 'pass';

/** Under `pass`, a sample goes on if it is no more than this behind the newest of its series. */
const OUT_OF_ORDER_WINDOW_MS = 3_600_000;

/** The rule, and that of some tenants and clusters. */
export interface OutOfOrderSettings {
  readonly rule: OutOfOrderRule;
  readonly overrides: readonly OutOfOrderOverride[];
}

/** The rule of a tenant, or of one of its clusters. */
export interface OutOfOrderOverride {
  readonly tenant: string;
  /** Name of the cluster, tenant included; absent: all of the tenant's, and its series of no pair. */
  readonly cluster?: string;
  readonly rule: OutOfOrderRule;
}

/** Finds the rule of a cluster: its own, else its tenant's, else the general one. */
export class OutOfOrderRules {
  readonly #tenants = new Map<string, OutOfOrderRule>();
  readonly #clusters = new Map<string, OutOfOrderRule>();
  readonly settings: OutOfOrderSettings;

  constructor(settings: OutOfOrderSettings) {
    this.settings = settings;
    for (const { tenant, cluster, rule } of settings.overrides) {
      if (cluster === undefined) this.#tenants.set(tenant, rule);
      else this.#clusters.set(cluster, rule);
    }
  }

  /** @param cluster name, tenant included; absent: of series of no pair */
  of(tenant: string, cluster?: string): OutOfOrderRule {
    return this.#clusters.get(cluster ?? '') ?? this.#tenants.get(tenant) ?? this.settings.rule;
  }
}

/** Says whether a sample goes on, as far as a seam or a fill is concerned; wants them in their order. */
export interface SampleJudge {
  admits(high: number, low: number, timestampMs: number, item: ItemView): boolean;
  /** What was found since this was asked last; of seams alone. */
  takeFindings?(): SeamFindings;
}

/** What the samples of a record are judged by. */
export interface OrderTrackerOptions {
  readonly table: SeriesTable;
  /** Asked first: what it holds back must not count as let through. */
  readonly judge: SampleJudge | undefined;
  /** The stamps of the key that were far ahead, and when the record at hand arrived. */
  readonly ahead: SeriesTable | undefined;
  readonly receivedAtMs: number;
  readonly rule: OutOfOrderRule;
}

/** Lets the samples of one record through that are newer than their series' last one, and tells of the others. */
export class OrderTracker implements SeriesTracker {
  readonly #options: OrderTrackerOptions;
  #asked = 0;
  /** Samples the judge did not let through. */
  refused = 0;
  /** Samples out of order, whatever becomes of them. */
  outOfOrder = 0;
  /** The samples that are out of order and go on. */
  readonly passed: PlacedSample[] = [];
  /** Samples that go on if the log shows that they are no repeats. */
  readonly doubtful: DoubtfulSample[] = [];
  /** A judge wants to see the items. */
  readonly advanceAll: SeriesTracker['advanceAll'];

  constructor(options: OrderTrackerOptions) {
    this.#options = options;
    this.advanceAll = options.judge === undefined ? this.#advanceAll.bind(this) : undefined;
  }

  advance(high: number, low: number, timestampMs: number, item: ItemView): boolean {
    const { table, judge } = this.#options;
    const place = this.#asked++;
    if (judge?.admits(high, low, timestampMs, item) === false) {
      this.refused++;
      return false;
    }
    const order = table.judge(high, low, timestampMs);
    if (order !== 'newer') this.#notNewer({ high, low, timestampMs, place }, order);
    return order === 'newer';
  }

  #advanceAll(samples: SampleList, drop: (index: number) => void): void {
    const { words, doubles, from, length } = samples;
    this.#options.table.judgeAll(samples, (index, order) => {
      const at = (from + index) * 4;
      const [high, low, timestampMs] = [words[at] ?? 0, words[at + 1] ?? 0, doubles[at / 2 + 1] ?? 0];
      this.#notNewer({ high, low, timestampMs, place: this.#asked + index }, order);
      drop(index);
    });
    this.#asked += length;
  }

  #notNewer(sample: PlacedSample, order: SampleOrder): void {
    const { rule } = this.#options;
    if (this.#isBehindWrongClock(sample)) this.doubtful.push({ ...sample, isBehindWrongClock: true });
    else if (order === 'repeat') {
      if (rule === 'pass' && this.#isInWindow(sample)) this.doubtful.push({ ...sample, isBehindWrongClock: false });
    } else if (rule === 'pass') this.pass(sample);
    else this.outOfOrder++;
  }

  #isBehindWrongClock({ high, low, timestampMs }: PlacedSample): boolean {
    const { ahead, receivedAtMs } = this.#options;
    const behindMs = (ahead?.get(high, low) ?? -Infinity) - timestampMs;
    return behindMs > 0 && behindMs <= OUT_OF_ORDER_WINDOW_MS && !isFarAhead(timestampMs, receivedAtMs);
  }

  #isInWindow({ high, low, timestampMs }: PlacedSample): boolean {
    const { table } = this.#options;
    return (
      table.isTooOldToTell(high, low, timestampMs) &&
      timestampMs >= (table.get(high, low) ?? 0) - OUT_OF_ORDER_WINDOW_MS
    );
  }

  /** Lets a sample go on out of order. */
  pass(sample: PlacedSample): void {
    this.outOfOrder++;
    this.#options.table.note(sample.high, sample.low, sample.timestampMs);
    this.passed.push(sample);
  }

  /** The doubtful samples, without those that the same body has let go on already. */
  undecided(): readonly DoubtfulSample[] {
    const nameOf = ({ high, low, timestampMs }: PlacedSample): string => `${high} ${low} ${timestampMs}`;
    const passed = new Set(this.passed.map(nameOf));
    return this.doubtful.filter((sample) => !passed.has(nameOf(sample)));
  }
}

type PlacedSample = Omit<DoubtfulSample, 'isBehindWrongClock'>;
