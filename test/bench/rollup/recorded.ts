import { isBody } from '@tandem/records';
import { decode, decompress, type DecodedSeries } from '@tandem/remote-write';
import { topicName, type Log } from '@tandem/log';

import { PARTITIONS, PREFIX } from '../bodies/samples-record.ts';
import { type Stretch } from './deduped-log.ts';
import { type RateRule } from './rules.ts';
import { type TandemWork } from './run-tandem.ts';
import { type Scrapes } from './scrapes.ts';

const ROLLUPS = topicName(PREFIX, 'rollups');
const MAX_BYTES = 64 * 1_048_576;
/** Each program adds floats in a different order. */
const TOLERANCE = 1e-9;

export interface RecordedValue {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Throws if a recorded value is missing, extra or wrong. */
export function expectValues(
  program: string,
  recorded: readonly RecordedValue[],
  { scrapes, rules, evaluations }: Expected,
): void {
  const found = new Map<string, RecordedValue[]>();
  for (const each of recorded) {
    const ofName = found.get(each.name);
    if (ofName === undefined) found.set(each.name, [each]);
    else ofName.push(each);
  }
  for (const { name, rule } of rules) {
    const values = scrapes.valuesOf(rule);
    const ofRule = found.get(name) ?? [];
    if (ofRule.length !== values.size * evaluations) {
      throw new Error(`${program} recorded ${ofRule.length} values of ${name}, not ${values.size} × ${evaluations}`);
    }
    for (const { labels, value } of ofRule) {
      const group = rule.by.map((label) => labels[label]).join();
      const right = values.get(group) ?? NaN;
      if (Math.abs(value - right) <= TOLERANCE * right) continue;
      throw new Error(`${program} recorded ${value} as ${name} of ${group}, not ${right}`);
    }
  }
}

export interface Expected {
  readonly scrapes: Scrapes;
  readonly rules: readonly { readonly name: string; readonly rule: RateRule }[];
  readonly evaluations: number;
}

/** Checks that `rollups` holds every evaluation with a full window exactly once, with the right values. */
export async function expectRecorded(
  log: Log,
  { scrapes, times, stretch }: TandemWork & { readonly stretch: Stretch },
  rules: readonly RateRule[],
): Promise<void> {
  const fullMs = stretch.fromMs + times.rangeMs;
  const endMs = stretch.fromMs + stretch.scrapes * scrapes.shape.scrapeMs;
  const recorded = (await recordedSeries(log)).flatMap(({ labels: pairs, samples }) => {
    const { __name__: name = '', ...labels } = Object.fromEntries(pairs.map((label) => [label.name, label.value]));
    return samples
      .filter(({ timestampMs }) => timestampMs >= fullMs && timestampMs <= endMs)
      .map(({ value }) => ({ name, labels, value }));
  });
  expectValues('tandem', recorded, {
    scrapes,
    rules: rules.map((rule) => ({ name: rule.record, rule })),
    evaluations: (endMs - fullMs) / times.intervalMs + 1,
  });
}

async function recordedSeries(log: Log): Promise<readonly DecodedSeries[]> {
  const series: DecodedSeries[] = [];
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const { end } = await log.bounds(ROLLUPS, partition);
    for await (const { records } of log.read({ topic: ROLLUPS, partition, from: 0, until: end })) {
      for (const { headers, value } of records) {
        if (isBody(headers) && value !== null) series.push(...seriesOf(value));
      }
    }
  }
  return series;
}

function seriesOf(value: Uint8Array): readonly DecodedSeries[] {
  const inflated = decompress(value, MAX_BYTES);
  const decoded = inflated.ok ? decode('v1', inflated.data) : inflated;
  if (!decoded.ok) throw new Error(`what was recorded cannot be read: ${decoded.problem.message}`);
  return decoded.series;
}
