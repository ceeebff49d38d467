import {
  duration,
  type GoFunction,
  type GoInteger,
  GoTime,
  humanizeDuration,
  loadZone,
  MILLISECOND,
  parseTime,
  sprintf,
  TIME_STEPS,
  toFloat,
  type Value,
  ValueError,
  ZERO_TIME,
} from '@tandem/go/template';
import { parseGoDuration } from '@tandem/go/time';

/** `now` returns Unix ms. */
export function timeFunctions(now: () => number): Record<string, GoFunction> {
  const define = (parameters: readonly string[], call: GoFunction['call']): GoFunction => ({
    parameters,
    steps: TIME_STEPS,
    scans: true,
    call,
  });
  return {
    now: define([], () => GoTime.fromMs(now(), loadZone('Local'))),
    since: define(['time.Time'], ([time]: [GoTime]) => duration(GoTime.fromMs(now()).unixNs - time.unixNs)),
    date: define(['string', 'time.Time'], ([layout, time]: [string, GoTime]) => time.format(layout)),
    tz: define(['string', 'time.Time'], ([name, time]: [string, GoTime]) => new GoTime(time.unixNs, loadZone(name))),
    toDate: define(['string', 'string'], ([layout, text]: [string, string]) => parseTime(layout, text) ?? ZERO_TIME),
    mustToDate: define(['string', 'string'], mustToDate),
    addDuration: define(['string', 'time.Time'], addDuration),
    humanizeDuration: define(['any'], ([value]: [Value]) => humanizeDuration(toFloat(value))),
  };
}

function mustToDate([layout, text]: [string, string]): GoTime {
  const time = parseTime(layout, text);
  if (time === undefined) throw new ValueError(sprintf('cannot parse time %.100q as %.100q', [text, layout]));
  return time;
}

function addDuration([text, time]: [string, GoTime]): GoInteger {
  const parsed = parseGoDuration(text);
  if (!parsed.ok) throw new ValueError(sprintf('invalid duration %.100q', [text]));
  return time.add(BigInt(parsed.value)).unix(MILLISECOND);
}
