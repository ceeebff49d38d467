import type { RecordHeaders } from '@tandem/log';
import { type AggregatePeriod, headersOf, readHeader } from '@tandem/records';

import type { Position } from '../engine/lanes.ts';
import type { GroupState } from './group-state.ts';

type Running = Pick<GroupState, 'planned' | 'recorded'>;

/** A progress record must fit into the log. The periods that ended first are left out. */
const MAX_HEADER_LENGTH = 262_144;

/** Keeps the times for which targets have aggregates. Forward leaves samples out by this alone. */
export class AggregatePeriods {
  #periods: readonly AggregatePeriod[];
  readonly #retentionMs: number;

  /** @param progress the headers of the partition's last record */
  constructor(progress: RecordHeaders | undefined, retentionMs = Infinity) {
    this.#periods = readHeader(progress, 'aggregated') ?? [];
    this.#retentionMs = retentionMs;
  }

  get headers(): RecordHeaders {
    return headersOf({ aggregated: this.#periods });
  }

  /** The periods that have not ended yet. */
  get open(): readonly AggregatePeriod[] {
    return this.#periods.filter(({ isOpen }) => isOpen);
  }

  /** Follows the groups of the partition, and returns whether a period has ended. */
  note(running: readonly Running[], nowMs: number): boolean {
    const before = this.#periods;
    const periods = before.map((period) => continued(period, running));
    for (const { planned, recorded } of running) {
      const { id, aggregates, group } = planned;
      if (aggregates === undefined || recorded === undefined) continue;
      const last = periods.findLast(({ target }) => target === aggregates.target);
      if (last?.isOpen === true) continue;
      const lastMs = recorded.atMs;
      // A store takes the first value of a total for its start, unless it continues another.
      const fromMs = last !== undefined && last.lastMs >= lastMs - group.intervalMs ? last.lastMs : lastMs;
      periods.push({ ...aggregates, id, fromMs, ...endOf(recorded), isOpen: true });
    }
    const hasEnded = before.some(({ isOpen }, index) => isOpen && periods[index]?.isOpen === false);
    let length = 0;
    this.#periods = periods
      .reverse()
      .filter(({ isOpen, lastMs }) => isOpen || lastMs + this.#retentionMs > nowMs)
      .filter((period) => period.isOpen || (length += JSON.stringify(period).length) <= MAX_HEADER_LENGTH)
      .reverse();
    return hasEnded;
  }
}

/** A period stays open while the next version has yet to begin, because that resumes where this one has stopped. */
function continued(period: AggregatePeriod, running: readonly Running[]): AggregatePeriod {
  if (!period.isOpen) return period;
  const versions = running.filter(({ planned }) => planned.aggregates?.target === period.target);
  const own = versions.find(({ planned }) => planned.id === period.id);
  const isOpen = own !== undefined || (versions.length > 0 && versions.every(({ recorded }) => recorded === undefined));
  return { ...period, ...(own?.recorded && endOf(own.recorded)), isOpen };
}

function endOf({ atMs, behind }: Position): Pick<AggregatePeriod, 'lastMs' | 'behind'> {
  return { lastMs: atMs, behind: Object.fromEntries(behind) };
}
