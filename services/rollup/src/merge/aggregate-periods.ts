import type { AggregatePeriod } from '@tandem/records';
import type { PlannedGroup } from '@tandem/rules/groups';

import { readCheckpoint } from '../checkpoint/read.ts';
import type { LogAccess } from '../settings.ts';
import type { GroupState } from './group-state.ts';

type Running = Pick<GroupState, 'planned' | 'recorded'>;

/** Only this partition's owner decides the periods. It writes them into its checkpoints in `rollups`. */
const KEEPER = 0;
/** The time in which forward and the other partitions learn of a period before it begins. */
const NOTICE_MS = 10_000;
/** A checkpoint must fit into the log. The periods that ended first are left out. */
const MAX_HEADER_LENGTH = 262_144;

export async function readPeriods({ log, settings, signal }: LogAccess): Promise<readonly AggregatePeriod[]> {
  return (await readCheckpoint(log, { topic: settings.topics.rollups, partition: KEEPER, signal })).periods;
}

/** Keeps the times for which targets have aggregates. Forward leaves samples out by this alone. */
export class AggregatePeriods {
  readonly #access: LogAccess;
  readonly #isKeeper: boolean;
  #periods: readonly AggregatePeriod[] = [];
  #isChanged = false;

  constructor(access: LogAccess, partition: number) {
    this.#access = access;
    this.#isKeeper = partition === KEEPER;
  }

  /** Whether this partition has announced or closed a period since its last checkpoint, and so owes another. */
  get isChanged(): boolean {
    return this.#isChanged;
  }

  restore(periods: readonly AggregatePeriod[]): void {
    if (this.#isKeeper) this.#periods = periods;
  }

  /** Returns the periods for a checkpoint. */
  take(): readonly AggregatePeriod[] {
    this.#isChanged = false;
    return this.#periods;
  }

  /** Returns whether a group that has no result yet may record a tick. The first call announces when that will be. */
  async mayBegin(planned: PlannedGroup, timeMs: number, nowMs: number): Promise<boolean> {
    if (planned.aggregates === undefined) return true;
    const periods = await this.#read();
    // Another partition may get to a period after it has ended.
    const own = periods.find(({ id, isOpen, lastMs }) => id === planned.id && (isOpen || timeMs <= lastMs));
    const announced = periodOf(planned, periods, Math.max(timeMs, nowMs + NOTICE_MS));
    // A clock that was ahead may have announced a later time.
    if (this.#isKeeper && announced !== undefined && announced.fromMs < (own?.fromMs ?? Infinity)) {
      this.#periods = [...periods.filter((period) => period !== own), announced];
      this.#isChanged = true;
    }
    return own !== undefined && timeMs > own.fromMs;
  }

  /** Returns whether a tick belongs to a later version, which may have yet to come to its first. */
  async isPast({ id, aggregates }: PlannedGroup, timeMs: number): Promise<boolean> {
    if (aggregates === undefined) return false;
    const periods = (await this.#read()).filter(({ target, isOpen }) => isOpen && target === aggregates.target);
    return periods.slice(periods.findIndex((period) => period.id === id) + 1).some(({ fromMs }) => timeMs > fromMs);
  }

  /** Follows the groups of the partition. */
  note(running: readonly Running[], nowMs: number): void {
    if (!this.#isKeeper) return;
    const periods = this.#periods.map((period) => continued(period, running));
    for (const { planned, recorded } of running) {
      if (recorded === undefined || periods.some(({ id, isOpen }) => isOpen && id === planned.id)) continue;
      // Retention or damage has removed its announcement.
      const period = periodOf(planned, periods, recorded.atMs);
      if (period !== undefined) periods.push(period);
    }
    this.#isChanged ||= periods.some(({ isOpen }, index) => isOpen !== this.#periods[index]?.isOpen);
    const { retentionMs = Infinity } = this.#access.settings;
    let length = 0;
    this.#periods = periods
      .reverse()
      .filter(({ isOpen, lastMs }) => isOpen || lastMs + retentionMs > nowMs)
      .filter((period) => period.isOpen || (length += JSON.stringify(period).length) <= MAX_HEADER_LENGTH)
      .reverse();
  }

  #read(): Promise<readonly AggregatePeriod[]> {
    return this.#isKeeper ? Promise.resolve(this.#periods) : readPeriods(this.#access);
  }
}

/** A period begins at an evaluation of its own group, which is also one of the versions that run before it. */
function periodOf(
  { id, aggregates }: PlannedGroup,
  periods: readonly AggregatePeriod[],
  earliestMs: number,
): AggregatePeriod | undefined {
  if (aggregates === undefined) return undefined;
  const others = periods.filter((other) => other.isOpen && other.target === aggregates.target && other.id !== id);
  let fromMs = Math.max(earliestMs, ...others.map((other) => other.fromMs + 1));
  const stepMs = others.reduce((step, { intervalMs }) => leastMultiple(step, intervalMs), aggregates.intervalMs);
  fromMs = Math.ceil(fromMs / stepMs) * stepMs;
  return { ...aggregates, id, fromMs, starts: {}, lastMs: fromMs, isOpen: true };
}

function leastMultiple(a: number, b: number): number {
  let multiple = a;
  while (multiple % b !== 0) multiple += a;
  return multiple;
}

function continued(period: AggregatePeriod, running: readonly Running[]): AggregatePeriod {
  if (!period.isOpen) return period;
  const own = running.find(({ planned }) => planned.id === period.id);
  if (own?.recorded === undefined) return { ...period, isOpen: own !== undefined };
  const { atMs, behind } = own.recorded;
  const { fromMs, lastMs } = period;
  const starts = lastMs > fromMs ? period.starts : Object.fromEntries([...behind].filter(([, ms]) => ms < fromMs));
  return { ...period, starts, lastMs: atMs };
}
