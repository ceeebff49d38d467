import type { FloatHistogram } from '@tandem/prometheus/histogram';
import { clusterOfSeries, type Label, partsOfName, SITE_LABEL, siteOfPair } from '@tandem/prometheus/series';
import { FingerprintMap } from '@tandem/promql';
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
import { joinChunk } from '../parts/join-chunk.ts';
import {
  decodeName,
  encodeName,
  nameToText,
  type PartSeries,
  type SeriesName,
  UNMATCHED,
} from '../parts/part-series.ts';
import type { PastWindow } from '../parts/past-window.ts';
import { coverOf, sealedUntil } from '../parts/spans.ts';
import { ResultShapes } from '../plan/copies.ts';
import { clusterLabelOf } from '../plan/per-cluster.ts';
import { type ClusterLabels, type Leaf, windowInMemoryOf } from '../plan/program.ts';
import { isSaved } from '../plan/saved-leaves.ts';
import { LOOKBACK_MS } from '../plan/series-program.ts';
import { ActiveClusters, presenceOf } from './active-clusters.ts';
import { type AlertTurns, beforeTurn, type Turn } from './alert-turns.ts';
import { failedStepOf } from './failed-steps.ts';
import { Holes } from './holes.ts';
import { LeafCatalogue } from './leaf-catalogue.ts';
import { LeafIndex } from './leaf-index.ts';
import { LeafLists } from './leaf-lists.ts';
import { type LeafMembers, RESULT_BYTES } from './leaf-members.ts';
import { type ClusterTimes, type LeafPlace, LeafState, readWindow, type Storage } from './leaf-state.ts';
import { type NamedSeries, SavedSeries, senderOfSaved } from './saved-series.ts';
import { Shortages } from './shortages.ts';

/** The cache of unselected series is cleared at this interval of sample time, so that it cannot grow forever. */
const UNSELECTED_TTL_MS = 3_600_000;

/** The id of any series that no rule selects. */
export const UNSELECTED = -1;
/** It stands for the id of a series while all leaves that select it have given way. */
const REFUSED = -2;

/** What a series takes beside its samples. A saved one also has a name, and in a long window a summary too. */
const SERIES_BYTES = { heap: 32, offHeap: 128, saved: 400, long: 600, awaited: 24 };
/** What a tenant takes without any series, and each of its leaves once it has matched one. */
const OWN_BYTES = { tenant: 6000, leaf: 1200 };
/** A series that began this long before its leaf gave way is not taken for the cause. */
const SETTLED_MS = 600_000;

/** What one leaf holds of one cluster. */
export interface LeafHolding {
  readonly leaf: Leaf;
  readonly cluster: string;
  readonly bytes: number;
  /** It rises only with its series and results. */
  readonly bytesWithoutSamples?: number;
  /** The labels of some of its newest series. */
  readonly examples: readonly (readonly Label[])[];
  /** Frees it. The rules that depend on it fail, and name the label that grew. */
  giveWay(label: string): void;
}

/** The open series that one sender has with one value of the cluster label. */
interface Share {
  readonly cluster: string;
  /** The pair or single agent that sent them, if any. It differs from the label if the sender's URL names it. */
  readonly pair: string;
  series: number;
  /** The time of its next evaluation at the last sweep. */
  nextMs: number;
}

export interface ClusterNaming {
  /** The labels that tell a series' cluster, if its sender does not. */
  readonly labels?: ClusterLabels | undefined;
  /** The names of the cluster label, if rules run for each cluster. By default the leaves tell. */
  readonly perCluster?: ClusterLabels | undefined;
}

export interface WindowsOptions extends ClusterNaming {
  /** Tells which rules write the series of alerts. Only the history needs it. */
  readonly turns?: AlertTurns | undefined;
}

interface StageOptions extends WindowsOptions {
  /** Returns the time up to which the samples of long windows have been moved into parts. */
  readonly partsUntilMs?: () => number;
  /** Learns how much memory new series and results have taken. It may make leaves give way. */
  readonly onGrowth?: ((bytes: number) => void) | undefined;
  /** Whether it keeps what saves need. Only a source does. */
  readonly saves?: boolean;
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
  clusters = new ActiveClusters();
  readonly shortages = new Shortages();
  readonly holes: Holes = new Holes(this.shortages, (metric) => this.#index.catalogue.ofMetric(metric, this.#tenant));
  /** Learns of each series that is closed for lack of memory, and whose next samples nobody should wait for. */
  onDropped: ((series: number) => void) | undefined;
  readonly #store = new SampleStore();
  /** Only the history has any. */
  readonly provisional = new ProvisionalSamples(this.#store);
  /** Only the history has any. */
  readonly shapes = new ResultShapes();
  readonly #window: SeriesWindow = { ...createWindow(), middle: undefined };
  /** The series that long windows select, by id. Parts need their names. */
  readonly #named = new Map<number, NamedSeries>();
  readonly #turns: AlertTurns | undefined;
  /** The turn of the rule that writes a series, by its id. Only those of alerts have one. */
  readonly #writers: (Turn | undefined)[] = [];
  readonly #saved = new SavedSeries(this.#store);
  readonly #saves: boolean;
  /** The tenant's newest sample timestamp (Unix ms), including unselected series. */
  #lastSeenMs = -Infinity;
  #firstSeenMs = Infinity;
  /** The leaves that have matched a series, by id. */
  readonly #leaves = new Map<string, LeafState>();
  #index: LeafIndex;
  readonly #tenant: string;
  /** The id of every series, including unselected ones. */
  readonly #ids = new FingerprintMap();
  /** The unmatched series that parts have offered: 1 until the stream brings them, and then 0. */
  readonly #awaited = new FingerprintMap();
  #arrivals = 0;
  #unselectedFromMs: number | undefined;
  readonly #lists = new LeafLists();
  readonly #free: number[] = [];
  /** Closed series that have not been removed from their leaves yet. */
  readonly #closed = new Set<number>();
  /** The ids of dropped series that a cover or a provisional result may still refer to. */
  #parked: number[] = [];
  #leafBytes = 0;
  /** The growth that has not been reported yet. */
  #grownBytes = 0;
  #timesGivenWay = 0;
  readonly #onGrowth: StageOptions['onGrowth'];
  readonly #shares = new Map<string, Map<string, Share>>();
  readonly #shareOf: Share[] = [];
  /** Whether series have changed their sender since the leaves last sorted them. */
  #hasMoved = false;
  #clusterLabel: string;
  readonly #goesByLabel: boolean;
  readonly #partsUntilMs: () => number;

  constructor(
    leaves: readonly Leaf[],
    tenant = '',
    { partsUntilMs = () => Infinity, labels, perCluster, onGrowth, saves = false, turns }: StageOptions = {},
  ) {
    this.#saves = saves;
    this.#turns = turns;
    this.#onGrowth = onGrowth;
    this.#goesByLabel = labels !== undefined;
    const names = labels ?? perCluster ?? LeafCatalogue.of(leaves).clusterLabels;
    this.#clusterLabel = names === undefined ? '' : clusterLabelOf(names, tenant);
    this.#partsUntilMs = partsUntilMs;
    this.#tenant = tenant;
    this.#index = this.#indexOf(leaves);
  }

  #indexOf(leaves: readonly Leaf[]): LeafIndex {
    return new LeafIndex(LeafCatalogue.of(leaves), this.#tenant, (leaf) => this.#stateOf(leaf));
  }

  #stateOf(leaf: Leaf): LeafState {
    const onBytes = (change: number): void => {
      this.#leafBytes += change;
      this.#grownBytes += Math.max(0, change);
    };
    return entryOf(this.#leaves, leaf.id, () => new LeafState(leaf, this.#tenant, onBytes));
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

  /** The metrics that its rules name. A caller may skip the series of all others. */
  get metrics(): LeafCatalogue['metrics'] {
    return this.#index.catalogue.metrics;
  }

  /** The number of selected series. */
  get series(): number {
    return this.#lists.length - this.#free.length - this.#parked.length - this.#closed.size;
  }

  /** The leaves that lack series because of their limit. */
  get overLimit(): readonly Leaf[] {
    return [...this.#leaves.values()].filter(({ isOverLimit }) => isOverLimit).map(({ leaf }) => leaf);
  }

  /** The time of the oldest sample that a long window selects (Unix ms), or ∞. */
  get oldestSampleMs(): number {
    let oldestMs = Infinity;
    for (const series of this.#named.keys()) oldestMs = Math.min(oldestMs, this.#store.oldestMs(series));
    return oldestMs;
  }

  /** Returns each combination of leaves that select the same series, with the number of those. */
  selections(): readonly { readonly leaves: readonly Leaf[]; readonly series: number }[] {
    return this.#lists.sizes();
  }

  /** The clusters with selected series, each with the pairs that have sent them. */
  get shares(): ReadonlyMap<string, ReadonlyMap<string, unknown>> {
    return this.#shares;
  }

  /**
   * Returns the cluster that a sender's own series are of. That is the sender's name, unless ingest has recognised the
   * Operator's labels: the series of `eu//monitoring/k8s` are then of `eu`. A sender whose URL gives it another name
   * than its label has the label of most of its series, if no other sender has that.
   */
  clusterOfSender(sender: string): string {
    if (this.#clusterLabel === '' || sender === '' || this.#shares.has(sender)) return sender;
    if (this.#clusterLabel === SITE_LABEL) {
      const site = siteOfPair(sender);
      if (this.#shares.get(site)?.has(sender) === true || partsOfName(sender) !== undefined) return site;
    }
    let largest: Share | undefined;
    for (const byPair of this.#shares.values()) {
      const share = byPair.get(sender);
      if (share !== undefined && share.series > (largest?.series ?? 0)) largest = share;
    }
    const label = largest?.cluster ?? '';
    return label !== '' && this.#shares.get(label)?.size === 1 ? label : sender;
  }

  clusterOf(series: number): string {
    return this.#shareOf[series]?.cluster ?? '';
  }

  /**
   * Returns a series' id or {@link UNSELECTED}, or `undefined` if it must be {@link open opened} first.
   *
   * @param hasEnded whether it brings only a stale marker. Those that end an explosion must not fill a leaf once more.
   */
  find(high: number, low: number, hasEnded?: () => boolean): number | undefined {
    const series = this.#ids.get(high, low);
    if (series === undefined) return !this.shortages.isEmpty && hasEnded?.() === true ? UNSELECTED : undefined;
    if (series < 0) return UNSELECTED;
    return this.#lists.isOffered(series) && hasEnded?.() !== true ? undefined : series;
  }

  /**
   * Registers a series and returns its id. The labels must be sorted by name.
   *
   * @param cluster the HA cluster that sent it, if any, which decides its partition
   * @param sender that cluster, or the single agent that sent it
   */
  open(high: number, low: number, labels: readonly Label[], cluster = '', sender = cluster): number {
    if (this.#awaited.get(high, low) === 1) {
      this.#awaited.set(high, low, 0);
      this.#arrivals++;
    }
    return this.#open(high, low, { labels, cluster }, sender);
  }

  /** It rises whenever the stream brings an unmatched series, whose parts must then be read again. */
  get arrivals(): number {
    return this.#arrivals;
  }

  /** Opens a series of a part for some leaves, unless it is unmatched. The others take it only if it returns. */
  openFor(high: number, low: number, name: SeriesName, isWanted: (state: LeafState) => boolean): number {
    if (name.cluster !== UNMATCHED) return this.#open(high, low, name, name.cluster, isWanted);
    this.#awaited.set(high, low, 1);
    return UNSELECTED;
  }

  #open(
    high: number,
    low: number,
    { labels, cluster }: SeriesName,
    sender: string,
    isWanted?: (state: LeafState) => boolean,
  ): number {
    this.#reportGrowth();
    const failedStep = failedStepOf(labels);
    if (failedStep !== undefined) this.holes.lackStep(failedStep);
    const known = this.#ids.get(high, low) ?? UNSELECTED;
    const joined = this.#lists.holding(known);
    const selecting = this.#index
      .placesOf(labels)
      .filter((place) => joined.includes(place.state) || place.state.admits(place.cluster ?? sender));
    if (selecting.length === 0) {
      this.#ids.set(high, low, UNSELECTED);
      return UNSELECTED;
    }
    const name = this.#clusterLabel === '' ? sender : clusterOfSeries(labels, this.#clusterLabel);
    const pair = this.#goesByLabel ? name : sender;
    const hasRoom = ({ state, cluster: own = pair }: LeafPlace): boolean =>
      joined.includes(state) || this.shortages.wholeFromMs(state.leaf, own) !== Infinity;
    const willing = this.shortages.isEmpty ? selecting : selecting.filter(hasRoom);
    const holding = isWanted ? willing.filter(({ state }) => joined.includes(state) || isWanted(state)) : willing;
    if (willing.length === 0) this.#ids.set(high, low, REFUSED);
    if (holding.length === 0) return UNSELECTED;
    const series = known >= 0 ? known : this.#create(high, low, name, sender);
    this.#lists.assign(series, selecting.map(stateOf), holding.map(stateOf));
    if (holding.length < willing.length) this.#lists.keepOffering(series);
    this.#nameCluster(series, name);
    if (this.#turns !== undefined) {
      this.#writers[series] = this.#turns.writerOf(this.#tenant, labels);
      this.shapes.add(labels);
    }
    for (const place of holding) if (!joined.includes(place.state)) place.state.join(series, labels, place, pair);
    const leaves = this.#lists.holding(series);
    if (!leaves.some(this.#saves ? holdsSaved : isLong)) return series;
    const named = { high, low, name: nameToText({ cluster, labels }) };
    if (leaves.some(isLong)) this.#named.set(series, named);
    if (this.#saves) this.#saved.add(series, named);
    return series;
  }

  #create(high: number, low: number, cluster: string, sender: string): number {
    const series = this.#free.pop() ?? this.#lists.length;
    this.#ids.set(high, low, series);
    this.#store.open(series);
    this.#joinShare(series, cluster, sender);
    this.#grownBytes += SERIES_BYTES.heap + SERIES_BYTES.offHeap;
    return series;
  }

  /** Estimates its memory, and that of its results. */
  bytes(offHeapWeight: number): number {
    const ownBytes = OWN_BYTES.tenant + this.#leaves.size * OWN_BYTES.leaf + this.#awaited.size * SERIES_BYTES.awaited;
    return ownBytes + this.#leafBytes + this.shortages.keptBytes + this.#seriesBytes(offHeapWeight);
  }

  /** The part of {@link bytes} that stands for its results in the merge stage. */
  get resultBytes(): number {
    const results = [...this.#leaves.values()].reduce((sum, leaf) => sum + leaf.results, 0);
    return results * RESULT_BYTES + this.shortages.keptBytes;
  }

  /** What its results would take if every group had one. */
  get mostResultBytes(): number {
    const members = [...this.#leaves.values()].flatMap(({ byCluster }) => [...byCluster.values()]);
    return members.reduce((sum, { groups }) => sum + groups.length, 0) * RESULT_BYTES;
  }

  #seriesBytes(offHeapWeight: number): number {
    const onlySaved = Math.max(0, this.#saved.size - this.#named.size);
    const nameBytes = this.#named.size * SERIES_BYTES.long + onlySaved * SERIES_BYTES.saved;
    const heapBytes = this.series * SERIES_BYTES.heap + nameBytes + this.#store.heapBytes;
    return heapBytes + (this.series * SERIES_BYTES.offHeap + this.#store.offHeapBytes) * offHeapWeight;
  }

  /** Returns what can give way. The memory of the series is divided evenly among their places in leaves. */
  holdings(offHeapWeight: number): readonly LeafHolding[] {
    const all = [...this.#leaves.values()].flatMap((state) =>
      Array.from(state.byCluster, ([cluster, members]) => ({ state, cluster, members })),
    );
    const places = all.reduce((sum, { members }) => sum + members.series.length, 0);
    const placeBytes = this.#seriesBytes(offHeapWeight) / places;
    return all.map(({ state, cluster, members }) => ({
      leaf: state.leaf,
      cluster,
      bytes: members.bytes + members.series.length * placeBytes,
      bytesWithoutSamples: members.bytes + members.series.length * SERIES_BYTES.heap,
      examples: members.examples,
      giveWay: (label) => this.#giveWay(state, cluster, members, label),
    }));
  }

  /** Takes the log's time (Unix ms), by which leaves that have given way take series again. */
  passTime(nowMs: number): void {
    const refusedUntilMs = this.shortages.pass(nowMs, this.#lastSeenMs);
    if (refusedUntilMs === undefined) return;
    this.holes.close(refusedUntilMs);
    this.#ids.prune((series) => series === REFUSED);
    this.#lists.offerAgain();
  }

  /** Leaves of any stage may give way during this call. */
  #reportGrowth(): void {
    const bytes = this.#grownBytes;
    this.#grownBytes = 0;
    if (bytes > 0) this.#onGrowth?.(bytes);
  }

  #giveWay(state: LeafState, cluster: string, members: LeafMembers, label: string): void {
    const keptBytes = (Math.min(members.results, members.earlierResults) * RESULT_BYTES) / 2;
    const { sinceMs } = this.shortages.begin({ leaf: state.leaf, cluster, label, keptBytes });
    const all = Array.from({ length: members.series.length }, (_, index) => members.series.at(index));
    // What a long window drops is missing from its parts until that is filled, so its older series go only if need be.
    const isNew = (series: number): boolean =>
      this.#store.oldestMs(series) > sinceMs - SETTLED_MS && !this.#isReferredTo(series);
    const dropped = isLong(state) && all.some(isNew) ? all.filter(isNew) : all;
    if (isLong(state)) {
      // A history has no time yet while it is read back.
      const nowMs = this.shortages.nowMs === -Infinity ? Infinity : this.shortages.nowMs;
      const fromMs = dropped.reduce((oldestMs, series) => Math.min(oldestMs, this.#store.oldestMs(series)), nowMs);
      this.holes.open({ leaf: state.leaf, cluster, fromMs });
    }
    for (const series of dropped.filter((each) => !this.#closed.has(each))) this.#drop(series, state);
    state.sweep((series) => !this.#lists.holding(series).includes(state));
    this.#ids.prune((series) => series >= 0 && this.#lists.holding(series).length === 0);
    this.#store.compact();
    this.#timesGivenWay++;
  }

  #drop(series: number, state: LeafState): void {
    state.leave();
    this.#lists.remove(series, state);
    const holding = this.#lists.holding(series);
    if (!holding.some(isLong)) this.#named.delete(series);
    if (!holding.some(holdsSaved)) this.#saved.delete(series);
    if (holding.length > 0) return;
    this.#leaveShare(series);
    this.#store.close(series);
    this.onDropped?.(series);
    const mayBeReferredTo = this.#lists.selecting(series).some(isLong) || this.provisional.has(series);
    (mayBeReferredTo ? this.#parked : this.#free).push(series);
  }

  #isReferredTo(series: number): boolean {
    for (const past of this.pastWindows.values()) if (past.has(series)) return true;
    return this.provisional.has(series);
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
    return this.#lists.leavesOf(series);
  }

  /** Whether a series is open, and no long leaf that selects it lacks it. */
  isInAllLongWindows(high: number, low: number): boolean {
    const series = this.#ids.get(high, low) ?? UNSELECTED;
    const holding = this.#lists.holding(series);
    return series >= 0 && this.#lists.selecting(series).every((state) => !isLong(state) || holding.includes(state));
  }

  /** Whether a leaf with this long window selects a series. */
  isInLongWindow(series: number, windowKey: string): boolean {
    return this.#lists.holding(series).some(({ longWindowKey }) => longWindowKey === windowKey);
  }

  /**
   * Evaluates a leaf at a time (Unix ms). If its window is long, the cover must have been loaded.
   *
   * @param timeOf leaves clusters out, or gives them an earlier time. A long window keeps to `timeMs`.
   * @param leftOut the ids of series that do not count
   */
  evaluate(
    timeMs: number,
    leaf: Leaf,
    timeOf: ClusterTimes = () => timeMs,
    store?: SampleSource,
    leftOut?: ReadonlySet<number>,
  ): readonly GroupPartial[] {
    const { id, long, listsClusters } = leaf;
    const own: ClusterTimes = long ? (cluster) => (timeOf(cluster) === undefined ? undefined : timeMs) : timeOf;
    const ifWhole: ClusterTimes = (cluster) =>
      timeMs < this.shortages.wholeFromMs(leaf, cluster) ? undefined : own(cluster);
    const partials = this.#leafOf(id)?.evaluate(ifWhole, this.#storageOf(leaf, timeMs, store, leftOut)) ?? [];
    if (listsClusters !== true) return partials;
    const active = this.clusters.activeAt(timeMs).map((pair) => this.clusterOfSender(pair));
    return [...partials, ...active.filter((cluster) => timeOf(cluster) !== undefined).map(presenceOf)];
  }

  /** Whether a series has not ended by the end of a leaf's window, and has a sample within the lookback of that. */
  goesOn(series: number, timeMs: number, leaf: Leaf, store?: SampleSource): boolean {
    const toMs = timeMs - leaf.program.offsetMs;
    const range = { fromMs: toMs - leaf.program.rangeMs, toMs };
    const { ended, floats, histograms } = readWindow(leaf, series, range, this.#storageOf(leaf, timeMs, store));
    const lastTimes = [floats.times[floats.length - 1], histograms.points[histograms.length - 1]?.timeMs];
    return !ended && lastTimes.some((lastMs = -Infinity) => lastMs > toMs - LOOKBACK_MS);
  }

  /** Returns the samples that a rule would have found at its turn for a time, Unix ms. */
  before(reader: Turn, timeMs: number): SampleSource {
    return beforeTurn(this.#store, (series) => this.#writers[series], reader, timeMs);
  }

  #storageOf({ long }: Leaf, timeMs: number, store: SampleSource = this.#store, leftOut?: Storage['leftOut']): Storage {
    const sealedMs = Math.min(sealedUntil(timeMs), this.#partsUntilMs());
    const past = long && this.pastWindows.get(coverOf(long, timeMs, sealedMs).key);
    return { store, window: this.#window, past, sealedMs, leftOut };
  }

  /** Like {@link evaluate}, but the leaf may give way for its results. Ask for the failures of rules afterwards. */
  evaluateWithinBudget(timeMs: number, leaf: Leaf, timeOf: ClusterTimes): readonly GroupPartial[] {
    const partials = this.evaluate(timeMs, leaf, timeOf);
    const timesGivenWay = this.#timesGivenWay;
    this.#reportGrowth();
    return this.#timesGivenWay === timesGivenWay ? partials : this.evaluate(timeMs, leaf, timeOf);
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

  /** Whether a saved leaf has had no room for some samples of its window. */
  get lacksSavedSeries(): boolean {
    const { all, nowMs } = this.shortages;
    // A leaf may have results again before its window in memory has passed the gap.
    const isShort = all.some(({ leaf, takenFromMs }) => isSaved(leaf) && takenFromMs + windowInMemoryOf(leaf) > nowMs);
    return isShort || [...this.#leaves.values()].some((state) => state.isOverLimit && holdsSaved(state));
  }

  /** See {@link SavedSeries.take}. */
  unsaved(isAll: boolean): Iterable<PartSeries> {
    return this.#saved.take(this.#tenant, isAll, (series) => this.#shareOf[series]?.pair ?? '');
  }

  /** Adds a series of a save. */
  restore(saved: PartSeries): void {
    const { high, low, name } = saved;
    let series = this.find(high, low);
    if (series === undefined) {
      const { labels, cluster } = decodeName(name);
      series = this.open(high, low, labels, cluster, senderOfSaved(saved));
    }
    this.#saved.restore(series, saved);
  }

  /**
   * Gives a series its past from a store. One that is not open joins only ranges and offsets, because a store does not
   * show that it has ended.
   *
   * @param isPreferred whether the store's samples replace its own
   */
  addPast({ high, low, name, data }: PartSeries, isPreferred: boolean): void {
    const series =
      this.find(high, low) ?? this.openFor(high, low, decodeName(name), ({ leaf }) => leaf.program.readsPast === true);
    if (series === UNSELECTED) return;
    // Older samples would have a gap behind them, where its own have been freed.
    const windowMs = Math.max(...this.#lists.holding(series).map(({ leaf }) => windowInMemoryOf(leaf)));
    const afterMs = (this.#shareOf[series]?.nextMs ?? -Infinity) - windowMs;
    joinChunk(data, this.#store, series, { afterMs, isPreferred });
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
    const windowsMs = this.#lists.all.map((list) => Math.max(0, ...list.map(({ leaf }) => windowInMemoryOf(leaf))));
    const keptMs = this.#lists.all.map((list) => (list.some(isLong) ? keepAfterMs : Infinity));
    let timeMs = Math.min(
      nextOf('', ''),
      this.clusters.sweep((pair) => nextOf(pair, pair)),
    );
    for (const byPair of this.#shares.values())
      for (const share of byPair.values())
        timeMs = Math.min(timeMs, (share.nextMs = nextOf(share.cluster, share.pair)));
    this.#unselectedFromMs ??= timeMs;
    const forgetsUnselected = timeMs - this.#unselectedFromMs >= UNSELECTED_TTL_MS;
    if (forgetsUnselected) this.#unselectedFromMs = timeMs;
    this.provisional.sweep();
    this.#ids.prune((series) => {
      if (series < 0) return forgetsUnselected;
      const list = this.#lists.indexOf(series);
      const oldestMs = Math.min((this.#shareOf[series]?.nextMs ?? timeMs) - (windowsMs[list] ?? 0), keptMs[list] ?? 0);
      if (this.#store.newestMs(series) > oldestMs || this.#isReferredTo(series)) {
        this.#store.dropBefore(series, oldestMs);
        return false;
      }
      this.#close(series);
      return true;
    });
    this.#index.forgetRecent();
    this.#compactClosed();
    for (const series of this.#parked) if (!this.#isReferredTo(series)) this.#free.push(series);
    this.#parked = this.#parked.filter((series) => this.#isReferredTo(series));
    this.#store.compact();
    this.#ids.compact();
    return timeMs;
  }

  /** Keeps only some of its leaves, and the series that they select. */
  retain(leaves: readonly Leaf[]): void {
    this.#index = this.#indexOf(leaves);
    for (const [id, state] of this.#leaves) {
      if (this.#index.catalogue.includes(state.leaf)) continue;
      this.#leafBytes -= state.bytes;
      this.#leaves.delete(id);
    }
    this.#lists.retain([...this.#leaves.values()]);
    this.holes.retain((leaf) => this.#index.catalogue.includes(leaf));
    for (const series of this.#named.keys()) if (!this.#lists.holding(series).some(isLong)) this.#named.delete(series);
    this.#saved.retain((series) => this.#lists.holding(series).some(holdsSaved));
    this.#ids.prune((series) => {
      if (series < 0 || this.#lists.holding(series).length > 0) return false;
      this.#close(series);
      return true;
    });
    this.#compactClosed();
  }

  /**
   * Takes over the leaves of a stage that has consumed the same records, and that is of no use afterwards. A series that
   * both have keeps the samples that reach further back. Returns the id here of each of the other's series, or −1.
   *
   * @param leaves those of both, which have none in common
   */
  absorb(other: SourceStage, leaves: readonly Leaf[]): Int32Array {
    this.#index = this.#indexOf(leaves);
    this.#clusterLabel ||= other.#clusterLabel;
    this.#hasMoved ||= other.#hasMoved;
    // A series that the other stage has not seen may still return, or be in the parts of a new long window.
    this.#ids.prune((series) => series === UNSELECTED);
    this.#lists.offerAll();
    const ids = new Int32Array(other.#lists.length).fill(UNSELECTED);
    other.#ids.forEach((high, low, theirs) => {
      if (theirs >= 0) ids[theirs] = this.#absorbSeries(high, low, other, theirs);
    });
    for (const state of other.#leaves.values()) this.#stateOf(state.leaf).takeOver(state, ids);
    const added = other.#index.catalogue.allFor(this.#tenant);
    if (added.some(({ listsClusters }) => listsClusters === true)) this.clusters = other.clusters;
    if (this.#lastSeenMs === -Infinity) this.#window.activeSinceMs = other.activeSinceMs;
    this.#firstSeenMs = Math.min(this.#firstSeenMs, other.#firstSeenMs);
    this.#lastSeenMs = Math.max(this.#lastSeenMs, other.#lastSeenMs);
    this.shortages.absorb(other.shortages, added);
    this.holes.absorb(other.holes);
    return ids;
  }

  #absorbSeries(high: number, low: number, other: SourceStage, theirs: number): number {
    const { cluster = '', pair = '' } = other.#shareOf[theirs] ?? {};
    const known = this.#ids.get(high, low) ?? UNSELECTED;
    const series = known >= 0 ? known : this.#create(high, low, cluster, pair);
    const joined = (own: readonly LeafState[], more: readonly LeafState[]): readonly LeafState[] => [
      ...own,
      ...more.map(({ leaf }) => this.#stateOf(leaf)),
    ];
    const selecting = joined(this.#lists.selecting(known), other.#lists.selecting(theirs));
    const holding = joined(this.#lists.holding(known), other.#lists.holding(theirs));
    this.#lists.assign(series, selecting, holding);
    if (known >= 0) this.#lists.keepOffering(series);
    this.#nameCluster(series, cluster);
    if (other.#store.oldestMs(theirs) < this.#store.oldestMs(series)) this.#store.copy(series, other.#store, theirs);
    const name = other.#named.get(theirs);
    if (name !== undefined) this.#named.set(series, name);
    const saved = other.#saved.get(theirs);
    if (saved !== undefined) this.#saved.add(series, saved);
    return series;
  }

  /** A series that was open before any rule ran for each cluster has gone by its sender so far. */
  #nameCluster(series: number, cluster: string): void {
    const share = this.#shareOf[series];
    if (share === undefined || share.cluster === cluster || this.#clusterLabel === '') return;
    this.#leaveShare(series);
    this.#joinShare(series, cluster, share.pair);
  }

  #close(series: number): void {
    for (const leaf of this.#lists.holding(series)) leaf.leave();
    this.#lists.close(series);
    this.#leaveShare(series);
    this.#store.close(series);
    this.#named.delete(series);
    this.#saved.delete(series);
    this.#closed.add(series);
  }

  /** Leaves skip closed series, so they are compacted only once there are many. */
  #compactClosed(): void {
    if (this.#closed.size * 8 <= this.series) return;
    for (const leaf of this.#leaves.values()) leaf.sweep((series) => this.#closed.has(series));
    for (const series of this.#closed) this.#free.push(series);
    this.#closed.clear();
  }
}

function stateOf({ state }: LeafPlace): LeafState {
  return state;
}

function isLong({ leaf }: LeafState): boolean {
  return leaf.long !== undefined;
}

function holdsSaved({ leaf }: LeafState): boolean {
  return isSaved(leaf);
}
