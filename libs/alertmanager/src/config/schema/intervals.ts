import {
  always,
  FAILED,
  inline,
  list,
  omitEmpty,
  optionalList,
  parsed,
  struct,
  type StructOf,
  type StructType,
  text,
  type Type,
} from '@tandem/go/yaml';
import type { Outcome } from '@tandem/prometheus/series';

import {
  formatMinute,
  formatRange,
  formatWeekdays,
  parseDaysOfMonth,
  parseMonths,
  parseTimeRange,
  parseWeekdays,
  parseYears,
} from '../../routing/parse-time-interval.ts';
import type { InclusiveRange, TimeRange } from '../../routing/time-intervals.ts';
import { location } from './values.ts';

const EMPTY_RANGE: InclusiveRange = { begin: 0, end: 0 };

function ranges(
  name: string,
  parse: (raw: string) => Outcome<InclusiveRange>,
  format: (range: InclusiveRange) => string,
): Type<readonly InclusiveRange[] | undefined> {
  return optionalList(parsed({ name, zero: EMPTY_RANGE, parse, format }));
}

const clockTimes = struct({
  name: 'times',
  fields: { start_time: always(text), end_time: always(text) },
});

const timeRange: Type<TimeRange> = {
  name: 'a time range',
  zero: () => ({ startMinute: 0, endMinute: 0 }),
  isZero: () => false,
  decode: (node, decoding) => {
    const times = clockTimes.decode(node, decoding, clockTimes.zero());
    if (times === FAILED) return FAILED;
    const range = parseTimeRange(times.start_time, times.end_time);
    return range.ok ? range.value : decoding.fail(node.at, range.error);
  },
  encode: ({ startMinute, endMinute }) =>
    clockTimes.encode({ start_time: formatMinute(startMinute), end_time: formatMinute(endMinute) }),
};

const timeInterval = struct({
  name: 'time_intervals',
  fields: {
    times: omitEmpty(optionalList(timeRange)),
    weekdays: inline(ranges('a range of weekdays', parseWeekdays, formatWeekdays)),
    days_of_month: inline(ranges('a range of days', parseDaysOfMonth, formatRange)),
    months: inline(ranges('a range of months', parseMonths, formatRange)),
    years: inline(ranges('a range of years', parseYears, formatRange)),
    location: inline(location),
  },
  check: (value, _refuse, decoding) => {
    const months = new Set(value.months?.flatMap(({ begin, end }) => [begin, end]));
    for (const month of [...months].filter((number) => number < 1 || number > 12)) {
      const message = `${month} is not a valid month: it never matches, and Alertmanager 0.35 rejects it`;
      decoding.warn(decoding.positionOf(value, 'months'), message);
    }
  },
});

export type TimeIntervalConfig = StructOf<(typeof timeInterval)['fields']>;

const namedFields = { name: always(text), time_intervals: always(list<TimeIntervalConfig>(timeInterval)) };

export type NamedIntervalsConfig = StructOf<typeof namedFields>;

function intervalsCalled(name: string, kind: string): StructType<typeof namedFields> {
  return struct({
    name,
    fields: namedFields,
    check: (value, refuse) => {
      if (value.name === '') refuse(`missing name in ${kind}`);
    },
  });
}

export const namedIntervals = intervalsCalled('time_intervals', 'time interval');
/** The deprecated name of `time_intervals`. */
export const muteIntervals = intervalsCalled('mute_time_intervals', 'mute time interval');
