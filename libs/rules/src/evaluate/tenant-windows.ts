import type { TimeRange } from '@tandem/promql/window';
import { entryOf } from '@tandem/runtime/maps';

import { decodeName, endsOf, type PartSeries } from '../parts/part-series.ts';
import { PastWindowBuilder } from '../parts/past-window.ts';
import { type Cover, coverOf, isOutdated, keyOfWindow, type Span } from '../parts/spans.ts';
import { type Leaf, longReachOf, reachOf } from '../plan/program.ts';
import { savedSelectorsOf, unsavedReachOf } from '../plan/saved-leaves.ts';
import type { Hole } from './holes.ts';
import { LeafCatalogue } from './leaf-catalogue.ts';
import type { LeafState } from './leaf-state.ts';
import { SourceStage, type WindowsOptions } from './source-stage.ts';

/** Receives the parts of a cover, oldest first. */
export interface CoverLoader {
  addSamples(series: PartSeries): void;
  addToMiddle(series: PartSeries, level: number): void;
  finish(): void;
}

/** The series that one tenant's stage has taken over from another. */
export interface AbsorbedStage<Stage = SourceStage> {
  readonly into: Stage;
  readonly from: Stage;
  /** The new id for each old one, or −1. */
  readonly ids: Int32Array;
}

/** Keeps the windows that a set of leaves reads, for all tenants of one partition. */
export class TenantWindows {
  /** All tenants get this very list. */
  #leaves: readonly Leaf[] = [];
  #reachMs = 0;
  #longReachMs = 0;
  #savedSelectors: readonly string[] | undefined;
  readonly #stages = new Map<string, SourceStage>();
  /** The covers that have been loaded, by key. */
  readonly #covers = new Map<string, Cover>();
  /** How many unmatched series had arrived when the covers were loaded. */
  readonly #arrivals = new WeakMap<SourceStage, number>();
  /** Samples up to this time (Unix ms) are in parts. If there are long windows, newer ones are never dropped. */
  sealedMs = -Infinity;
  /** It is set while the windows are under the memory budget. */
  onGrowth: ((bytes: number) => void) | undefined;
  /** A source sets this before the first sample, so that the series keep what saves need. */
  saves = false;

  readonly #options: WindowsOptions;

  constructor(leaves: readonly Leaf[], options: WindowsOptions = {}) {
    this.#options = options;
    this.#setLeaves(leaves);
  }

  #setLeaves(leaves: readonly Leaf[]): void {
    this.#leaves = [...new Map(leaves.map((leaf) => [leaf.id, leaf])).values()];
    this.#reachMs = reachOf(leaves);
    this.#longReachMs = longReachOf(leaves);
    this.#savedSelectors = undefined;
  }

  /** It is the same list until they change. */
  get leaves(): readonly Leaf[] {
    return this.#leaves;
  }

  /** How far before an evaluation samples must be in memory. */
  get reachMs(): number {
    return this.#reachMs;
  }

  /** How far before an evaluation parts are read, or 0 if no window is long. */
  get longReachMs(): number {
    return this.#longReachMs;
  }

  /** The number of selected series across all tenants. */
  get series(): number {
    return [...this.#stages.values()].reduce((sum, stage) => sum + stage.series, 0);
  }

  /** The time of the oldest sample in memory that a long window selects (Unix ms), or ∞. */
  get oldestSampleMs(): number {
    return [...this.#stages.values()].reduce((oldestMs, stage) => Math.min(oldestMs, stage.oldestSampleMs), Infinity);
  }

  get stages(): ReadonlyMap<string, SourceStage> {
    return this.#stages;
  }

  stageOf(tenant: string): SourceStage {
    return entryOf(this.#stages, tenant, () => {
      const onGrowth = (bytes: number): void => this.onGrowth?.(bytes);
      const options = { ...this.#options, partsUntilMs: () => this.sealedMs, onGrowth, saves: this.saves };
      return new SourceStage(this.#leaves, tenant, options);
    });
  }

  has(leaf: Leaf): boolean {
    return LeafCatalogue.of(this.#leaves).includes(leaf);
  }

  /** Frees the windows of all other leaves. */
  retain(leaves: readonly Leaf[]): void {
    const ids = new Set(leaves.map(({ id }) => id));
    if (ids.size === this.#leaves.length) return;
    this.#setLeaves(this.#leaves.filter(({ id }) => ids.has(id)));
    this.forgetCovers();
    for (const stage of this.#stages.values()) stage.retain(this.#leaves);
  }

  /** Takes over the leaves of windows that have consumed the same records, in place of any equal ones. */
  absorb(other: TenantWindows): readonly AbsorbedStage[] {
    this.retain(this.#leaves.filter((leaf) => !other.has(leaf)));
    this.#setLeaves([...this.#leaves, ...other.#leaves]);
    if (other.longReachMs > 0) this.forgetCovers();
    return Array.from(new Set([...this.#stages.keys(), ...other.#stages.keys()]), (tenant) => {
      const into = this.stageOf(tenant);
      const from = other.stageOf(tenant);
      return { into, from, ids: into.absorb(from, this.#leaves) };
    });
  }

  /** Tells all tenants the time (Unix ms), so that the shortages of silent ones pass too. */
  passTime(nowMs: number): void {
    for (const stage of this.#stages.values()) stage.passTime(nowMs);
  }

  /** Frees the samples, series and tenants that no evaluation needs, given the time of each cluster's next one. */
  sweep(nextOf: (tenant: string, cluster: string, pair: string) => number): void {
    for (const [tenant, stage] of this.#stages) {
      const timeMs = stage.sweep(
        (cluster, pair) => nextOf(tenant, cluster, pair),
        this.#longReachMs > 0 ? this.sealedMs : Infinity,
      );
      if (stage.series === 0 && stage.shortages.isEmpty && !stage.isActive(timeMs)) this.#stages.delete(tenant);
    }
  }

  /** Yields the chunks of all series that long windows select. The data of each is valid until the next is yielded. */
  *chunks(span: Span): Generator<PartSeries, void, void> {
    for (const [tenant, stage] of this.#stages) yield* stage.chunks(tenant, span);
  }

  /** The keys of the saved leaves. It is the same list until the leaves change. */
  get savedSelectors(): readonly string[] {
    return (this.#savedSelectors ??= savedSelectorsOf(this.#leaves));
  }

  /** How far before an evaluation the windows need all records, if they have been restored from saves. */
  get unsavedReachMs(): number {
    return unsavedReachOf(this.#leaves);
  }

  /** Whether a save would be incomplete, because a leaf has given way or is over its limit. */
  get lacksSavedSeries(): boolean {
    return [...this.#stages.values()].some((stage) => stage.lacksSavedSeries);
  }

  /** Yields the samples for the next save, or all that saved leaves have. Each series is valid until the next. */
  *unsaved(isAll: boolean): Generator<PartSeries, void, void> {
    for (const stage of this.#stages.values()) yield* stage.unsaved(isAll);
  }

  /** Adds a series of a save. Saves must come oldest first. */
  restore(series: PartSeries): void {
    this.stageOf(series.tenant).restore(series);
  }

  /** Returns the holes since the last call, and up to a time (Unix ms) those that go on. */
  takeHoles(nowMs: number): readonly (Hole & { readonly tenant: string })[] {
    return [...this.#stages].flatMap(([tenant, { holes }]) => holes.take(nowMs).map((hole) => ({ ...hole, tenant })));
  }

  /** Returns the covers that must be loaded before the leaves can be evaluated at a time. */
  missingCovers(leaves: readonly Leaf[], timeMs: number): readonly Cover[] {
    if (leaves.every(({ long }) => long === undefined)) return [];
    for (const stage of this.#stages.values()) {
      const hasArrivals = stage.arrivals > (this.#arrivals.get(stage) ?? 0);
      if (hasArrivals) this.#arrivals.set(stage, stage.arrivals);
      if (stage.holes.takeReturn(timeMs) || hasArrivals) this.forgetCovers();
    }
    const covers = leaves.flatMap(({ long }) => (long === undefined ? [] : [coverOf(long, timeMs, this.sealedMs)]));
    return [...new Map(covers.map((cover) => [cover.key, cover])).values()].filter(({ key }) => !this.#covers.has(key));
  }

  /** Frees the covers that no evaluation from this time on reads, or all of them. */
  forgetCovers(timeMs?: number): void {
    for (const [key, cover] of this.#covers) {
      if (timeMs !== undefined && !isOutdated(cover, timeMs)) continue;
      this.#covers.delete(key);
      for (const stage of this.#stages.values()) stage.pastWindows.delete(key);
    }
  }

  /**
   * A series that is not open joins only the leaves of this window.
   *
   * @param droppedBy returns the times in which a leaf has had no room for a tenant's series, and that are not filled. It
   *   goes on without the series that existed only then, which another leaf may have put into the parts.
   */
  load(cover: Cover, droppedBy: (leaf: Leaf, tenant: string) => readonly TimeRange[] = () => []): CoverLoader {
    const windowKey = keyOfWindow(cover.window);
    const builders = new Map<string, PastWindowBuilder>();
    const add = (stored: PartSeries, level: number, to: (builder: PastWindowBuilder, series: number) => void): void => {
      const { tenant, high, low, name } = stored;
      const stage = this.stageOf(tenant);
      let series = stage.find(high, low);
      if (series === undefined) {
        const decoded = decodeName(name);
        stage.holes.readMark(decoded.labels, this.#leaves);
        const isWanted = ({ leaf, longWindowKey }: LeafState): boolean =>
          longWindowKey === windowKey && !liesIn(droppedBy(leaf, tenant), stored, level);
        series = stage.openFor(high, low, decoded, isWanted);
      }
      if (!stage.isInLongWindow(series, windowKey)) return;
      const builder = builders.get(tenant) ?? new PastWindowBuilder();
      builders.set(tenant, builder);
      to(builder, series);
    };
    return {
      addSamples: (stored) => add(stored, 0, (builder, series) => builder.addSamples(series, stored)),
      addToMiddle: (stored, level) =>
        add(stored, level, (builder, series) => builder.addToMiddle(series, stored, level)),
      finish: () => {
        for (const [tenant, builder] of builders) this.stageOf(tenant).pastWindows.set(cover.key, builder.build());
        this.#covers.set(cover.key, cover);
      },
    };
  }
}

function liesIn(ranges: readonly TimeRange[], stored: PartSeries, level: number): boolean {
  const isIn = (timeMs: number): boolean => ranges.some(({ fromMs, toMs }) => timeMs > fromMs && timeMs <= toMs);
  return ranges.length > 0 && endsOf(stored, level).every(isIn);
}
