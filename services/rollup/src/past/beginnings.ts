import { lastRecordBefore, type RecordHeaders } from '@tandem/log';
import { HEADER, rollupProgressRecord } from '@tandem/records';

import type { Position } from '../engine/lanes.ts';
import { entryOf } from '../engine/maps.ts';
import { groupNameOf, type PlannedGroup } from '../engine/plan/planned-group.ts';
import { isLong, KEY_LENGTH, type RuleReads, type Window, windowsOf } from '../engine/plan/rule-reads.ts';
import { LOOKBACK_MS } from '../engine/plan/series-program.ts';
import type { LogAccess } from '../settings.ts';
import { hasSamplesBefore } from './past-samples.ts';

/** A group that a merge partition runs, with its last tick if it has had one. */
export interface Running {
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

/** A rule or a long window. */
interface Keyed {
  readonly key: string;
  readonly alias?: string;
}

function keyedIn(planned: PlannedGroup): readonly Keyed[] {
  return [...readsIn([planned]), ...longWindowsIn([planned])];
}

/** Knows the first tick of each rule and long window, across restarts. */
export class Beginnings {
  readonly #begunMs: Map<string, number>;
  /** The last headers, and the groups that they were made for. */
  #last = { groups: '', headers: {} };

  constructor(begunMs: Iterable<readonly [key: string, timeMs: number]> = []) {
    this.#begunMs = new Map(begunMs);
  }

  /** Reads them from a partition's last progress. */
  static async read(
    access: LogAccess,
    partition: number,
    groups: readonly PlannedGroup[],
    loadedAtMs: number,
  ): Promise<Beginnings> {
    const { log, settings, signal } = access;
    const topic = settings.topics.rollups;
    const { end } = await log.bounds(topic, partition);
    const last = await lastRecordBefore(log, { topic, partition, signal }, end);
    const header = last?.headers[HEADER.begun];
    if (header !== undefined) return new Beginnings(header.split(',').flatMap(entriesOf));
    const always = (old: readonly PlannedGroup[]): Beginnings =>
      new Beginnings(old.flatMap(keyedIn).map(({ key }) => [key, -Infinity]));
    // A version that wrote no such header ran the groups that have the name or the rules of one in its progress.
    const progress = last && rollupProgressRecord.decode(last);
    if (progress?.ok === true) {
      const halvesOf = (id: string): readonly string[] => [groupNameOf(id), id.slice(groupNameOf(id).length)];
      const known = new Set(Object.keys(progress.value.groups).flatMap(halvesOf));
      return always(groups.filter(({ id }) => halvesOf(id).some((half) => known.has(half))));
    }
    // The first rules are new only to a log that has had samples for a while.
    return always(end === 0 && (await hasSamplesBefore(access, loadedAtMs - LOOKBACK_MS)) ? [] : groups);
  }

  /** Returns a time (Unix ms), −∞ for what has always run, or nothing before the first tick. */
  of({ key, alias = key }: Keyed): number | undefined {
    return this.#begunMs.get(key) ?? this.#begunMs.get(alias);
  }

  /** Lets what has begun after a time begin at it. */
  goBack(timeMs: number): void {
    for (const [key, begunMs] of this.#begunMs) this.#begunMs.set(key, Math.min(begunMs, timeMs));
    this.#last = { groups: '', headers: {} };
  }

  /** Notes the groups that have had their first tick, and returns the headers for a progress record. */
  note(running: readonly Running[]): RecordHeaders {
    const groups = running.map(({ planned, recorded }) => `${planned.id}${recorded === undefined}`).join();
    if (groups === this.#last.groups) return this.#last.headers;
    const byTime = new Map<number, Set<string>>([[0, new Set()]]);
    const keep = (key: string, timeMs: number): void => {
      const stored = Math.max(
        0,
        entryOf(this.#begunMs, key, () => timeMs),
      );
      entryOf(byTime, stored, () => new Set()).add(key);
    };
    for (const { planned, recorded } of running) {
      for (const keyed of keyedIn(planned)) {
        const timeMs = this.of(keyed) ?? recorded?.atMs;
        if (timeMs === undefined) continue;
        keep(keyed.key, timeMs);
        keep(keyed.alias ?? keyed.key, timeMs);
      }
    }
    const header = Array.from(byTime, ([timeMs, keys]) => `${timeMs}:${[...keys].join('')}`).join();
    this.#last = { groups, headers: { [HEADER.begun]: header } };
    return this.#last.headers;
  }
}

function entriesOf(text: string): readonly (readonly [string, number])[] {
  const [time, keys = ''] = text.split(':');
  return Array.from({ length: keys.length / KEY_LENGTH }, (_, at) => [
    keys.slice(at * KEY_LENGTH, (at + 1) * KEY_LENGTH),
    Number(time) || -Infinity,
  ]);
}
