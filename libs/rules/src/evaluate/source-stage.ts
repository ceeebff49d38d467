import type { FloatHistogram } from '@tandem/prometheus/histogram';
import { Int32List, type Label } from '@tandem/prometheus/series';
import { FingerprintMap, labelValue } from '@tandem/promql';
import type { GroupPartial } from '@tandem/promql/aggregate';
import {
  clearWindow,
  createWindow,
  ProvisionalSamples,
  type SampleSource,
  SampleStore,
  type SeriesWindow,
  type TimeRange,
} from '@tandem/promql/window';
import { entryOf } from '@tandem/runtime/maps';

import { ByteWriter } from '../parts/bytes.ts';
import { writeChunk } from '../parts/chunk.ts';
import { encodeName, nameToText, type PartSeries } from '../parts/part-series.ts';
import type { PastWindow } from '../parts/past-window.ts';
import { coverOf, sealedUntil } from '../parts/spans.ts';
import { clusterLabelOf } from '../plan/per-cluster.ts';
import { type ClusterLabels, type Leaf, windowInMemoryOf } from '../plan/program.ts';
import { isFor } from '../plan/rule.ts';
import { LOOKBACK_MS } from '../plan/series-program.ts';
import { ActiveClusters } from './active-clusters.ts';
import { LeafIndex } from './leaf-index.ts';
import { type ClusterTimes, LeafState } from './leaf-state.ts';

/** The cache of unselected series is cleared at this interval of sample time, so that it cannot grow forever. */
const UNSELECTED_TTL_MS = 3_600_000;

/** The id of any series that no rule selects. */
export const UNSELECTED = -1;

/** The open series that one sender has with one value of the cluster label. */
interface Share {
  readonly cluster: string;
  /** The pair or single agent that sent them, if any. It differs from the label if the sender's URL names it. */
  readonly pair: string;
  series: number;
  /** The time of its next evaluation at the last sweep. */
  nextMs: number;
}

interface StageOptions {
  /** Returns the time up to which the samples of long windows have been moved into parts. */
  readonly partsUntilMs?: () => number;
  /** The labels that tell a series' cluster, if its sender does not. */
  readonly labels?: ClusterLabels | undefined;
}

/** Returns the time of the next evaluation of a share, Unix ms. */
export type NextOf = (cluster: string, pair: string) => number;

/**
 * Keeps the windows of one tenant's selected series in a source partition, and evaluates leaves over them. Its results
 * depend only on the samples it was given and their order.
 */
export class SourceStage {
  /** The loaded past of long windows, by cover key. A series that one of them has stays open. */
  readonly pastWindows = new Map<string, PastWindow>();
  readonly clusters = new ActiveClusters();
  readonly #store = new SampleStore();
  /** Only the history has any. */
  readonly provisional = new ProvisionalSamples(this.#store);
  readonly #window: SeriesWindow = { ...createWindow(), middle: undefined };
  /** The series that long windows select, by id. Parts need their names. */
  readonly #named = new Map<number, { readonly high: number; readonly low: number; readonly name: string }>();
  /** The tenant's newest sample timestamp (Unix ms), including unselected series. */
  #lastSeenMs = -Infinity;
  #firstSeenMs = Infinity;
  /** The leaves, by id. */
  #leaves: ReadonlyMap<string, LeafState> = new Map();
  readonly #leafNumbers = new Map<LeafState, number>();
  #index = new LeafIndex([]);
  /** The id of every series, including unselected ones. */
  readonly #ids = new FingerprintMap();
  #unselectedFromMs: number | undefined;
  /** For each series, the index of its leaf list in `#lists`. */
  readonly #selectedBy = new Int32List();
  readonly #free: number[] = [];
  /** Closed series that have not been removed from their leaves yet. */
  readonly #closed = new Set<number>();
  /** Series that belong to the same leaves share one list. */
  #lists: (readonly LeafState[])[] = [];
  /** The number of open series of each list. */
  readonly #listSizes: number[] = [];
  readonly #listByKey = new Map<string, number>();
  readonly #shares = new Map<string, Map<string, Share>>();
  readonly #shareOf: Share[] = [];
  /** Whether series have changed their sender since the leaves last sorted them. */
  #hasMoved = false;
  readonly #clusterLabel: string;
  readonly #goesByLabel: boolean;
  readonly #partsUntilMs: () => number;

  constructor(leaves: readonly Leaf[], tenant = '', { partsUntilMs = () => Infinity, labels }: StageOptions = {}) {
    this.#goesByLabel = labels !== undefined;
    const names = labels ?? leaves.find(({ perCluster }) => perCluster !== undefined)?.perCluster;
    this.#clusterLabel = names === undefined ? '' : clusterLabelOf(names, tenant);
    this.#partsUntilMs = partsUntilMs;
    this.#indexLeaves(leaves.filter((leaf) => isFor(leaf, tenant)).map((leaf) => new LeafState(leaf, tenant)));
  }

  #indexLeaves(leaves: readonly LeafState[]): void {
    this.#leaves = new Map(leaves.map((state) => [state.leaf.id, state]));
    this.#leafNumbers.clear();
    this.#listByKey.clear();
    this.#index = new LeafIndex(leaves);
    for (const state of leaves) this.#leafNumbers.set(state, this.#leafNumbers.size);
  }

  /** Records that the tenant has samples between two times, Unix ms. */
  markSeen(fromMs: number, toMs: number): void {
    if (fromMs > this.#lastSeenMs + LOOKBACK_MS) this.#window.activeSinceMs = fromMs;
    this.#firstSeenMs = Math.min(this.#firstSeenMs, fromMs);
    this.#lastSeenMs = Math.max(this.#lastSeenMs, toMs);
  }

  /** The time since which the tenant has been continuously active, Unix ms. */
  get activeSinceMs(): number {
    return this.#window.activeSinceMs;
  }

  /** Whether the tenant has a sample at or before a time. Nothing is known about it before that. */
  hasBegun(timeMs: number): boolean {
    return this.#firstSeenMs <= timeMs;
  }

  /** Whether the tenant has a sample within the lookback. A restart rereads that far, so it gets the same answer. */
  isActive(timeMs: number): boolean {
    return this.#lastSeenMs > timeMs - LOOKBACK_MS;
  }

  /** The number of selected series. */
  get series(): number {
    return this.#selectedBy.length - this.#free.length - this.#closed.size;
  }

  /** Whether any leaf lacks series because of its limit. */
  get isOverLimit(): boolean {
    return [...this.#leaves.values()].some(({ isOverLimit }) => isOverLimit);
  }

  /** The time of the oldest sample that a long window selects (Unix ms), or ∞. */
  get oldestSampleMs(): number {
    let oldestMs = Infinity;
    for (const series of this.#named.keys()) oldestMs = Math.min(oldestMs, this.#store.oldestMs(series));
    return oldestMs;
  }

  /** Returns each combination of leaves that select the same series, with the number of those. */
  selections(): readonly { readonly leaves: readonly Leaf[]; readonly series: number }[] {
    return this.#lists.flatMap((list, index) => {
      const series = this.#listSizes[index] ?? 0;
      return series === 0 ? [] : [{ leaves: list.map(({ leaf }) => leaf), series }];
    });
  }

  /** The clusters with selected series, each with the pairs that have sent them. */
  get shares(): ReadonlyMap<string, ReadonlyMap<string, unknown>> {
    return this.#shares;
  }

  clusterOf(series: number): string {
    return this.#shareOf[series]?.cluster ?? '';
  }

  /** Returns a series' id or {@link UNSELECTED}, or `undefined` if it must be {@link open opened} first. */
  find(high: number, low: number): number | undefined {
    return this.#ids.get(high, low);
  }

  /**
   * Registers a series and returns its id. The labels must be sorted by name.
   *
   * @param cluster the HA cluster that sent it, if any, which decides its partition
   * @param sender that cluster, or the single agent that sent it
   */
  open(high: number, low: number, labels: readonly Label[], cluster = '', sender = cluster): number {
    const list = this.#leafListIndex(labels, sender);
    const selecting = this.#lists[list] ?? [];
    if (selecting.length === 0) {
      this.#ids.set(high, low, UNSELECTED);
      return UNSELECTED;
    }
    const series = this.#free.pop() ?? this.#selectedBy.length;
    if (series === this.#selectedBy.length) this.#selectedBy.push(list);
    else this.#selectedBy.set(series, list);
    this.#ids.set(high, low, series);
    this.#listSizes[list] = (this.#listSizes[list] ?? 0) + 1;
    this.#store.open(series);
    const name = this.#clusterLabel === '' ? sender : labelValue(labels, this.#clusterLabel);
    this.#joinShare(series, name, sender);
    for (const leaf of selecting) leaf.join(series, labels, this.#goesByLabel ? name : sender);
    if (selecting.some(isLong)) this.#named.set(series, { high, low, name: nameToText({ cluster, labels }) });
    return series;
  }

  /** Gives an open series to another sender. */
  moveTo(series: number, sender: string): void {
    const share = this.#shareOf[series];
    if (share === undefined || share.pair === sender) return;
    this.#leaveShare(series);
    this.#joinShare(series, this.#clusterLabel === '' ? sender : share.cluster, sender);
    this.#hasMoved = !this.#goesByLabel;
  }

  #joinShare(series: number, cluster: string, pair: string): void {
    const byPair = this.#shares.get(cluster) ?? new Map<string, Share>();
    const share = byPair.get(pair) ?? { cluster, pair, series: 0, nextMs: -Infinity };
    this.#shares.set(cluster, byPair.set(pair, (this.#shareOf[series] = share)));
    share.series++;
  }

  #leaveShare(series: number): void {
    const share = this.#shareOf[series];
    if (share === undefined || --share.series > 0) return;
    const byPair = this.#shares.get(share.cluster);
    if (byPair?.delete(share.pair) === true && byPair.size === 0) this.#shares.delete(share.cluster);
  }

  /** Returns a leaf, in which every series is with its present sender. */
  #leafOf(id: string): LeafState | undefined {
    if (this.#hasMoved)
      for (const leaf of this.#leaves.values()) leaf.regroup((series) => this.#shareOf[series]?.pair ?? '');
    this.#hasMoved = false;
    return this.#leaves.get(id);
  }

  /** Adds a sample. Returns `false` and ignores it unless it is newer than the series' last sample. */
  add(series: number, timeMs: number, value: number): boolean {
    return this.#store.add(series, timeMs, value);
  }

  addHistogram(series: number, timeMs: number, histogram: FloatHistogram): boolean {
    return this.#store.addHistogram(series, timeMs, histogram);
  }

  /** Adds a stale marker. */
  addStaleMarker(series: number, timeMs: number): boolean {
    return this.#store.addStaleMarker(series, timeMs);
  }

  /** Returns the leaves that select a series. */
  leavesOf(series: number): readonly Leaf[] {
    return this.#leavesIn(series).map(({ leaf }) => leaf);
  }

  /** Whether a leaf with this long window selects a series. */
  isInLongWindow(series: number, windowKey: string): boolean {
    return this.#leavesIn(series).some(({ longWindowKey }) => longWindowKey === windowKey);
  }

  /**
   * Evaluates a leaf at a time (Unix ms). If its window is long, the cover must have been loaded.
   *
   * @param timeOf leaves clusters out, or gives them an earlier time. A long window keeps to `timeMs`.
   */
  evaluate(
    timeMs: number,
    { id, long, listsClusters }: Leaf,
    timeOf: ClusterTimes = () => timeMs,
    store: SampleSource = this.#store,
  ): readonly GroupPartial[] {
    const sealedMs = Math.min(sealedUntil(timeMs), this.#partsUntilMs());
    const past = long && this.pastWindows.get(coverOf(long, timeMs, sealedMs).key);
    const own: ClusterTimes = long ? (cluster) => (timeOf(cluster) === undefined ? undefined : timeMs) : timeOf;
    const partials = this.#leafOf(id)?.evaluate(own, { store, window: this.#window, past, sealedMs }) ?? [];
    if (listsClusters !== true) return partials;
    return [...partials, ...this.clusters.partialsAt(timeMs, (cluster) => timeOf(cluster) !== undefined)];
  }

  /** Checks whether a leaf has series of some clusters, with or without a result. */
  selects({ id }: Leaf, isWanted: (cluster: string) => boolean): boolean {
    return this.#leafOf(id)?.hasSeriesOf(isWanted) === true;
  }

  /** Yields the chunks of the series that long windows select. The data of each is valid until the next is yielded. */
  *chunks(tenant: string, range: TimeRange): Generator<PartSeries, void, void> {
    const writer = new ByteWriter();
    const window = createWindow();
    for (const [series, { high, low, name }] of this.#named) {
      if (this.#store.oldestMs(series) > range.toMs) continue;
      clearWindow(window);
      this.#store.read(series, range, window);
      const staleTimesMs = this.#store.staleTimes(series, range);
      const samples = window.floats.length + window.histograms.length;
      if (samples + staleTimesMs.length === 0) continue;
      writer.length = 0;
      writeChunk(writer, window, staleTimesMs);
      yield { tenant, high, low, samples, name: encodeName(name), data: writer.written };
    }
  }

  /**
   * Frees the samples that no evaluation needs, and closes series that become empty.
   *
   * @param next the time of the next evaluation, or of each cluster's
   * @param keepAfterMs newer samples of series in long windows stay in any case
   * @returns the earliest of those times
   */
  sweep(next: number | NextOf, keepAfterMs = Infinity): number {
    const nextOf: NextOf = typeof next === 'number' ? (): number => next : next;
    const windowsMs = this.#lists.map((list) => Math.max(0, ...list.map(({ leaf }) => windowInMemoryOf(leaf))));
    const keptMs = this.#lists.map((list) => (list.some(isLong) ? keepAfterMs : Infinity));
    let timeMs = Math.min(
      nextOf('', ''),
      this.clusters.sweep((pair) => nextOf(pair, pair)),
    );
    for (const byPair of this.#shares.values())
      for (const share of byPair.values())
        timeMs = Math.min(timeMs, (share.nextMs = nextOf(share.cluster, share.pair)));
    const holders = [...this.pastWindows.values(), this.provisional];
    this.#unselectedFromMs ??= timeMs;
    const forgetsUnselected = timeMs - this.#unselectedFromMs >= UNSELECTED_TTL_MS;
    if (forgetsUnselected) this.#unselectedFromMs = timeMs;
    this.provisional.sweep();
    this.#ids.prune((series) => {
      if (series === UNSELECTED) return forgetsUnselected;
      const list = this.#selectedBy.at(series);
      const oldestMs = Math.min((this.#shareOf[series]?.nextMs ?? timeMs) - (windowsMs[list] ?? 0), keptMs[list] ?? 0);
      if (this.#store.newestMs(series) > oldestMs || holders.some((holder) => holder.has(series))) {
        this.#store.dropBefore(series, oldestMs);
        return false;
      }
      this.#close(series);
      return true;
    });
    this.#compactClosed();
    return timeMs;
  }

  /** Keeps only the leaves with these ids and the series that they select. */
  retain(ids: ReadonlySet<string>): void {
    const isKept = ({ leaf }: LeafState): boolean => ids.has(leaf.id);
    this.#indexLeaves([...this.#leaves.values()].filter(isKept));
    this.#lists = this.#lists.map((list) => list.filter(isKept));
    for (const series of this.#named.keys()) if (!this.#leavesIn(series).some(isLong)) this.#named.delete(series);
    this.#ids.prune((series) => {
      if (series === UNSELECTED || this.#leavesIn(series).length > 0) return false;
      this.#close(series);
      return true;
    });
    this.#compactClosed();
  }

  #leavesIn(series: number): readonly LeafState[] {
    return series === UNSELECTED ? [] : (this.#lists[this.#selectedBy.at(series)] ?? []);
  }

  #close(series: number): void {
    const list = this.#selectedBy.at(series);
    this.#listSizes[list] = (this.#listSizes[list] ?? 0) - 1;
    for (const leaf of this.#leavesIn(series)) leaf.leave();
    this.#leaveShare(series);
    this.#store.close(series);
    this.#named.delete(series);
    this.#closed.add(series);
  }

  /** Leaves skip closed series, so they are compacted only once there are many. */
  #compactClosed(): void {
    if (this.#closed.size * 8 <= this.series) return;
    for (const leaf of this.#leaves.values()) leaf.sweep((series) => this.#closed.has(series));
    for (const series of this.#closed) this.#free.push(series);
    this.#closed.clear();
  }

  /** Returns the index of the list of leaves that select a series and have room for it. */
  #leafListIndex(labels: readonly Label[], pair: string): number {
    const selecting = this.#index.selecting(labels).filter((leaf) => leaf.admits(labels, pair));
    const key = selecting.map((leaf) => this.#leafNumbers.get(leaf)).join();
    return entryOf(this.#listByKey, key, () => this.#lists.push(selecting) - 1);
  }
}

function isLong({ leaf }: LeafState): boolean {
  return leaf.long !== undefined;
}
