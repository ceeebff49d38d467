import type { SampleReader } from '@tandem/remote-write';
import { type MemoryAccount, MemoryBudget } from '@tandem/runtime/memory';

import type { FederationSettings } from '../settings.ts';
import { bytesOfSelector, type Followed, FollowedSelectors, type Match } from './followed-selectors.ts';
import { Usage } from './newest-samples.ts';

export interface HoldingsOptions {
  readonly settings: Pick<FederationSettings, 'lookbackMs' | 'maxSeries'>;
  readonly budget?: MemoryBudget | undefined;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  readonly onRefused: (tenant: string, selectors: readonly Followed[]) => void;
}

/** A selector is dropped when nobody has asked for it for this long. */
const IDLE_MS = 3_600_000;
/** Beyond this, the selectors that were asked for longest ago are dropped earlier. */
const MAX_SELECTOR_BYTES = 32 * 1_048_576;
/** The series may always take this share of the memory budget, and more while nobody else needs it. */
const OWN_SHARE = 1 / 8;
/** Series that are not selected are remembered only while this share of the budget could still be taken. */
const PLENTY_SHARE = 1 / 4;
/** Selectors with at least this share of a tenant's series give way at a time, because it takes a pass over them all. */
const YIELDED_SHARE = 1 / 8;

/** The selectors and series of all tenants, inside the memory budget. A selector has all of its series, or is refused. */
export class Holdings {
  readonly #options: HoldingsOptions;
  readonly #budget: MemoryBudget;
  readonly #account: MemoryAccount;
  readonly #usage = new Usage();
  readonly #tenants = new Map<string, FollowedSelectors>();
  /** The selectors that every tenant has, by their text. */
  #warm: ReadonlyMap<string, Match & Pick<Followed, 'reading'>> = new Map();

  constructor(options: HoldingsOptions) {
    this.#options = options;
    this.#budget = options.budget ?? new MemoryBudget();
    this.#account = this.#budget.open();
  }

  get series(): number {
    return this.#usage.series;
  }

  /** Whether no samples are wanted. */
  get isEmpty(): boolean {
    return this.#warm.size === 0 && this.#tenants.values().every(({ isEmpty }) => isEmpty);
  }

  get isOverLimit(): boolean {
    const { series, bytes } = this.#usage;
    if (series > this.#options.settings.maxSeries) return true;
    return bytes > this.#budget.limitBytes * OWN_SHARE && !this.#budget.hasRoomFor(0);
  }

  /** Replaces the selectors that are followed without a scrape. Returns the first reading that has them all. */
  keepWarm(matches: readonly Match[], reading: number): number {
    this.#warm = new Map(matches.map((match) => [match.text, this.#warm.get(match.text) ?? { ...match, reading }]));
    const anew = matches.map((match) => ({ ...match, reading }));
    for (const tenant of this.#tenants.values()) tenant.follow(anew, this.#options.now());
    return Math.max(0, ...this.#warm.values().map((match) => match.reading));
  }

  /** Notes a scrape. Its new selectors begin with the given reading. */
  ask(
    name: string,
    matches: readonly Match[],
    reading: number,
  ): { tenant: FollowedSelectors; asked: readonly Followed[] } {
    const nowMs = this.#options.now();
    const tenant = this.#tenantOf(name);
    const asked = tenant.follow(
      matches.map((match) => ({ ...match, reading })),
      nowMs,
    );
    const hasNew = asked.some(({ askedAtMs }) => askedAtMs === -Infinity);
    for (const followed of asked) followed.askedAtMs = nowMs;
    if (hasNew) this.#limitSelectors();
    return { tenant, asked };
  }

  /** Calls `read` with a reader for a record of a tenant, unless none of its samples are wanted. */
  add(name: string, unreadable: (problem: string) => void, read: (reader: SampleReader) => void): void {
    const tenant = this.#warm.size > 0 ? this.#tenantOf(name) : this.#tenants.get(name);
    if (tenant === undefined || tenant.isEmpty) return;
    const nowMs = this.#options.now();
    const oldestMs = nowMs - this.#options.settings.lookbackMs;
    const remembersOthers = this.#budget.hasRoomFor(this.#budget.limitBytes * PLENTY_SHARE);
    read(tenant.samples.reader({ nowMs, oldestMs, remembersOthers, unreadable }));
    this.#account.hold(this.#usage.bytes, 0);
  }

  forgetFuture(): void {
    for (const { samples } of this.#tenants.values()) samples.forgetFuture(this.#options.now());
  }

  /** Series that have ended would otherwise be remembered for good. */
  forgetUnselected(): void {
    for (const { samples } of this.#tenants.values()) samples.forgetUnselected();
    this.#account.hold(this.#usage.bytes, 0);
  }

  /** Drops the selectors that nobody asks for, and the series that have ended. */
  async sweep(): Promise<void> {
    for (const [name, tenant] of this.#tenants) {
      const idleMs = this.#options.now() - IDLE_MS;
      const isIdle = ({ askedAtMs }: Followed): boolean => askedAtMs < idleMs;
      tenant.drop((followed) => isIdle(followed) && !this.#warm.has(followed.text));
      await this.#sweep(tenant);
      // A tenant that has only the warm selectors and no series is the same as a new one.
      const isAsNew = (followed: Followed): boolean =>
        isIdle(followed) && tenant.keeps(followed) && followed.reading === this.#warm.get(followed.text)?.reading;
      if (tenant.samples.size > 0 || !tenant.all.every(isAsNew)) continue;
      tenant.samples.forgetUnselected();
      this.#tenants.delete(name);
    }
  }

  /**
   * Refuses selectors of the largest tenant until the rest fits. Those that have never been whole go first, so that a
   * new scrape does not end an established one. Among them, the largest go first.
   *
   * @param loaded the number of the last reading that has loaded
   */
  async makeRoom(loaded: number): Promise<void> {
    this.forgetUnselected();
    while (this.isOverLimit) {
      const [name, tenant] = [...this.#tenants].reduce((a, b) => (b[1].samples.bytes > a[1].samples.bytes ? b : a));
      const weights = await tenant.samples.weigh();
      const weightOf = ({ selector }: Followed): number => weights.get(selector) ?? 0;
      const holding = tenant.all.filter((followed) => tenant.keeps(followed) && weightOf(followed) > 0);
      const loading = holding.filter(({ reading }) => reading > loaded);
      const refused = heaviestOf(loading.length > 0 ? loading : holding, weightOf);
      tenant.refuse(refused, this.#options.now());
      if (refused.length > 0) this.#options.onRefused(name, refused);
      await this.#sweep(tenant);
    }
  }

  /** Gives its memory back to the budget. */
  close(): void {
    this.#account.close();
  }

  #tenantOf(name: string): FollowedSelectors {
    let tenant = this.#tenants.get(name);
    if (tenant === undefined) {
      this.#tenants.set(name, (tenant = new FollowedSelectors(this.#usage)));
      tenant.follow([...this.#warm.values()], this.#options.now());
    }
    return tenant;
  }

  async #sweep({ samples }: FollowedSelectors): Promise<void> {
    const nowMs = this.#options.now();
    await samples.sweep(nowMs - this.#options.settings.lookbackMs, nowMs);
    this.#account.hold(this.#usage.bytes, 0);
  }

  #limitSelectors(): void {
    const all = [...this.#tenants.values()].flatMap((tenant) => tenant.all).filter(({ text }) => !this.#warm.has(text));
    let bytes = 0;
    const newestFirst = all.reverse().sort((a, b) => b.askedAtMs - a.askedAtMs);
    const excess = new Set(newestFirst.filter((followed) => (bytes += bytesOfSelector(followed)) > MAX_SELECTOR_BYTES));
    if (excess.size > 0) for (const tenant of this.#tenants.values()) tenant.drop((followed) => excess.has(followed));
  }
}

function heaviestOf(selectors: readonly Followed[], weightOf: (followed: Followed) => number): readonly Followed[] {
  let lacking = selectors.reduce((sum, followed) => sum + weightOf(followed), 0) * YIELDED_SHARE;
  const heaviest: Followed[] = [];
  for (const followed of selectors.toSorted((a, b) => weightOf(b) - weightOf(a))) {
    if (lacking <= 0) break;
    heaviest.push(followed);
    lacking -= weightOf(followed);
  }
  return heaviest;
}
