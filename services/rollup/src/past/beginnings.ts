import { groupNameOf, LOOKBACK_MS, type PlannedGroup } from '@tandem/rules/groups';
import type { Position } from '@tandem/rules/lanes';
import { UNSEALED_MS } from '@tandem/rules/parts';
import { isLong, type RuleReads, shortKeyOf, type Window, windowsOf } from '@tandem/rules/reads';
import { entryOf } from '@tandem/runtime/maps';

import type { StoredCheckpoint } from '../checkpoint/checkpoint.ts';
import type { LogAccess } from '../settings.ts';
import { hasSamplesBefore } from './past-samples.ts';

/** A group that a merge partition runs, with its last tick if it has had one. */
interface RunningGroup {
  readonly planned: PlannedGroup;
  readonly recorded: Pick<Position, 'atMs'> | undefined;
}

/** Returns what the rules, subqueries and queries of templates in some groups read. */
export function readsIn(groups: readonly PlannedGroup[]): readonly RuleReads[] {
  const rules = groups.flatMap((planned) => planned.rules);
  const all = rules.flatMap((rule) => [rule, ...(rule.subqueries ?? []), ...(rule.queries ?? [])]);
  return all.flatMap(({ reads }) => reads ?? []);
}

/** Returns the distinct long windows of some groups. */
export function longWindowsIn(groups: readonly PlannedGroup[]): readonly Window[] {
  const all = readsIn(groups).flatMap(windowsOf).filter(isLong);
  return [...new Map(all.map((window) => [window.key, window])).values()];
}

/** Returns the windows of a rule, and of all rules that it reads. */
export function windowsBehind(rule: RuleReads): readonly Window[] {
  const read = new Set([rule]);
  for (const { selectors } of read)
    for (const { sources } of selectors.values()) for (const source of sources) read.add(source);
  return [...read].flatMap(windowsOf);
}

/** A rule or a long window. */
interface Keyed {
  readonly key: string;
  readonly alias?: string;
}

function keyedIn(planned: PlannedGroup): readonly Keyed[] {
  return [...readsIn([planned]), ...longWindowsIn([planned])];
}

/** This key is listed as having always run if a window began with the log, and has its past in a store. */
function firstStartKeyOf({ key, alias = key }: Keyed): string {
  return shortKeyOf(['first start', alias]);
}

/** This key is listed if the log began beside a store: with the time of its first sample, or until then as always. */
const FIRST_SAMPLE_KEY = shortKeyOf(['first sample']);

interface RestoreAccess extends LogAccess {
  readonly partition: number;
  readonly loadedAtMs: number;
  /** Resolves to whether a store is named, and its samples can be kept. */
  readonly hasStore: () => Promise<boolean>;
}

/** Knows the first tick of each rule and long window, across restarts. */
export class Beginnings {
  readonly #begunMs: Map<string, number>;
  /** What {@link note} has last returned, and for which groups. */
  #last: { readonly groups: string; readonly begunMs: ReadonlyMap<string, number> } | undefined;

  constructor(begunMs: Iterable<readonly [key: string, timeMs: number]> = []) {
    this.#begunMs = new Map(begunMs);
  }

  /** Takes them from a partition's checkpoint. Only a partition without one makes this read the log. */
  static async restore(
    access: RestoreAccess,
    { begunMs, positions, writtenAtMs }: StoredCheckpoint,
    groups: readonly PlannedGroup[],
  ): Promise<Beginnings> {
    if (begunMs !== undefined) return new Beginnings(begunMs);
    const always = (old: readonly PlannedGroup[]): Beginnings =>
      new Beginnings(old.flatMap(keyedIn).map(({ key }) => [key, -Infinity]));
    // A checkpoint without beginnings stands for the groups that have the name or the rules of one that it lists.
    if (writtenAtMs !== undefined) {
      const halvesOf = (id: string): readonly string[] => [groupNameOf(id), id.slice(groupNameOf(id).length)];
      const known = new Set([...positions.keys()].flatMap(halvesOf));
      return always(groups.filter(({ id }) => halvesOf(id).some((half) => known.has(half))));
    }
    // The first rules are new only to a log that has had samples for a while.
    const { log, settings, partition, loadedAtMs } = access;
    const { end } = await log.bounds(settings.topics.rollups, partition);
    if (end > 0) return always(groups);
    const isNew = await hasSamplesBefore(access, loadedAtMs - LOOKBACK_MS);
    if (!(await access.hasStore())) return always(isNew ? [] : groups);
    // The long windows are new to the store's samples, so they begin with the first of the log.
    const keys = isNew ? [] : [...readsIn(groups).map(({ key }) => key), ...longWindowsIn(groups).map(firstStartKeyOf)];
    return new Beginnings([FIRST_SAMPLE_KEY, ...keys].map((key) => [key, -Infinity]));
  }

  /** When a log that began beside a store got its first sample, Unix ms. It is ∞ until then, and −∞ for other logs. */
  get firstSampleMs(): number {
    const timeMs = this.#begunMs.get(FIRST_SAMPLE_KEY);
    return timeMs === -Infinity ? Infinity : (timeMs ?? -Infinity);
  }

  noteFirstSample(timeMs: number): void {
    if (timeMs >= this.firstSampleMs) return;
    this.#begunMs.set(FIRST_SAMPLE_KEY, timeMs);
    this.#last = undefined;
  }

  /** Gives up on a first start that has lost its store, or whose first hour has passed without its knowledge. */
  async checkFirstStart(access: RestoreAccess): Promise<void> {
    if (this.firstSampleMs === -Infinity) return;
    const isMissed =
      this.firstSampleMs === Infinity && (await hasSamplesBefore(access, access.loadedAtMs - UNSEALED_MS));
    if (isMissed || !(await access.hasStore())) this.#begunMs.delete(FIRST_SAMPLE_KEY);
  }

  /** Whether a long window began with the log, and has its past in a store. */
  isOfFirstStart(window: Window): boolean {
    return this.#begunMs.has(firstStartKeyOf(window));
  }

  /** Returns a time (Unix ms), −∞ for what has always run, or nothing before the first tick. */
  of({ key, alias = key }: Keyed): number | undefined {
    return this.#begunMs.get(key) ?? this.#begunMs.get(alias);
  }

  /** Lets what has begun after a time begin at it. */
  goBack(timeMs: number): void {
    for (const [key, begunMs] of this.#begunMs) this.#begunMs.set(key, Math.min(begunMs, timeMs));
    this.#last = undefined;
  }

  /** Notes the groups that have had their first tick, and returns the beginnings that a checkpoint must keep. */
  note(running: readonly RunningGroup[]): ReadonlyMap<string, number> {
    const groups = running.map(({ planned, recorded }) => `${planned.id}${recorded === undefined}`).join();
    if (groups === this.#last?.groups) return this.#last.begunMs;
    const begunMs = new Map<string, number>();
    const firstMs = this.#begunMs.get(FIRST_SAMPLE_KEY);
    if (firstMs !== undefined) begunMs.set(FIRST_SAMPLE_KEY, firstMs);
    for (const { planned, recorded } of running) {
      for (const window of longWindowsIn([planned]))
        if (this.isOfFirstStart(window)) begunMs.set(firstStartKeyOf(window), -Infinity);
      for (const keyed of keyedIn(planned)) {
        const isFirst = firstMs !== undefined && this.#begunMs.has(firstStartKeyOf(keyed));
        const timeMs = this.of(keyed) ?? (isFirst ? this.firstSampleMs : recorded?.atMs);
        if (timeMs === undefined || timeMs === Infinity) continue;
        for (const key of [keyed.key, keyed.alias ?? keyed.key]) {
          const knownMs = entryOf(this.#begunMs, key, () => timeMs);
          begunMs.set(key, knownMs);
        }
      }
    }
    this.#last = { groups, begunMs };
    return begunMs;
  }
}
