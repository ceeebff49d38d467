import { type Contents } from './contents.ts';
import { type Findings } from './findings.ts';
import { expectedRollups } from './rollup-oracle.ts';

/** Values by series and timestamp, in log order. */
type RecordedValues = Map<string, number[]>;

/**
 * Checks that each evaluation is in `rollups` once, with the value of an undisturbed run, starting at the first one
 * that all partitions have. Returns the number of evaluations.
 */
export function auditRollups(
  { rollups, ...source }: Pick<Contents, 'deduped' | 'watermarks' | 'rollups'>,
  findings: Findings,
): number {
  const fromMs = firstOfAll(rollups);
  const expected = [...expectedRollups(source)].filter(([timeMs]) => timeMs >= fromMs);
  const recorded = recordedFrom(rollups, fromMs);
  for (const [timeMs, values] of expected) {
    for (const [series, value] of values) {
      const place = `${series}@${timeMs}`;
      auditValues({ place, value, got: recorded.get(place) ?? [] }, findings);
      recorded.delete(place);
    }
  }
  for (const place of recorded.keys()) findings.add('in rollups what must not be there', place);
  return expected.length;
}

function auditValues(
  { place, value, got }: { readonly place: string; readonly value: number; readonly got: readonly number[] },
  findings: Findings,
): void {
  if (got.length === 0) findings.add('evaluation missing in rollups', place);
  if (got.length > 1) findings.add('evaluation more than once in rollups', `${place}: ${got.join(', ')}`);
  const other = got.find((one) => !Object.is(one, value));
  if (other !== undefined) findings.add('evaluation with another value', `${place}=${other}, not ${value}`);
}

function firstOfAll(rollups: Contents['rollups']): number {
  const firstMs = new Map<number, number>();
  for (const { partition, headers } of rollups) {
    if (!firstMs.has(partition)) firstMs.set(partition, headers.span?.minTimestampMs ?? Infinity);
  }
  return Math.max(...firstMs.values());
}

function recordedFrom(rollups: Contents['rollups'], fromMs: number): RecordedValues {
  const recorded: RecordedValues = new Map();
  for (const { series, timestampMs, value } of rollups.flatMap(({ samples }) => samples)) {
    const place = `${series}@${timestampMs}`;
    if (timestampMs >= fromMs) recorded.set(place, [...(recorded.get(place) ?? []), value]);
  }
  return recorded;
}
