import type { Label } from '@tandem/prometheus/series';
import { seriesKey } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { isFor, isRecordedAs, lastEvaluation, type PlannedGroup, type PlannedRule } from '@tandem/rules/groups';
import { type Lane, type Position, recordedTimeOf, tenantOf } from '@tandem/rules/lanes';
import type { LaneOutcome } from '@tandem/rules/merge';
import { entryOf } from '@tandem/runtime/maps';

import type { Recorded } from '../../records/rollups.ts';
import type { GroupState } from '../group-state.ts';
import { endTimesAmong } from './moved-series.ts';

/** A version of a group that has stopped. */
export interface OldVersion {
  /** The last series of each lane. */
  readonly lanes: readonly Pick<LaneOutcome, 'lane' | 'ended'>[];
  /** It is empty if they are not known. */
  readonly rules: readonly PlannedRule[];
  /** Returns the first evaluation that it does not have in a lane, Unix ms. */
  readonly endOf: (lane: Lane) => number;
}

/** The version that replaces a group. Its primary ends the series that it inherits. */
export interface Successor {
  readonly group: GroupState;
  /** Its output at the switch, which gets no markers. */
  readonly output: readonly LaneOutcome[];
  /** Where the group stood before that. */
  readonly before: Position | undefined;
}

interface Groups {
  readonly configured: readonly PlannedGroup[];
  /** The rules that are new to their groups, and have yet to run there. */
  readonly arriving: ReadonlySet<PlannedRule>;
}

/**
 * Yields the stale markers of an old version's lanes. If another rule might continue a
 * series, in any partition, its marker is dated 1 ms earlier so that the new sample supersedes it.
 */
export function* retireSeries(
  { lanes, rules, endOf: endOfOld }: OldVersion,
  { configured, arriving }: Groups,
  successor: Successor,
): Generator<readonly [Lane, Recorded], void, void> {
  const recorded = new Set(configured.flatMap((other) => other.rules.map(({ rule }) => rule.record)));
  const isNamed = [...rules, ...successor.group.planned.rules].every(({ rule }) => rule.record !== '');
  const mayContinue = (labels: readonly Label[]): boolean =>
    !isNamed || labels.some(({ name, value }) => name === METRIC_NAME && recorded.has(value));
  const others = configured.filter(({ id }) => id !== successor.group.planned.id);
  const {
    rules: newRules,
    group: { intervalMs },
  } = successor.group.planned;
  // Prometheus waits for other rules only if the whole group is removed.
  const isRemoved = newRules.length === 0;
  const takers = isRemoved ? others.filter((other) => other.rules.some((rule) => isAmong(rules, rule))) : [];
  const endOf = endTimesAmong(takers);
  const movedOf = new Map<string, readonly PlannedRule[]>();
  for (const { lane, ended: last } of lanes) {
    const tenant = tenantOf(lane);
    const { timeMs, isRecorded } = endOfLane(lane, endOfOld(lane), successor);
    const own = successor.output.filter((each) => each.lane === lane || [lane, each.lane].includes(tenant));
    const continued = own.flatMap((outcome) => (outcome.tenant === tenant ? outcome.elements : []));
    const continuedKeys = new Set(continued.map(({ labels }) => seriesKey(labels)));
    const moved = entryOf(movedOf, tenant, () =>
      movedRules(
        rules,
        others.filter(({ group }) => isFor(group, tenant)),
        arriving,
      ),
    );
    const endedKeys = new Set(
      own.flatMap(({ ended, tenant: owner }) => (owner === tenant ? ended : [])).map((labels) => seriesKey(labels)),
    );
    const running = last.filter((labels) => !endedKeys.has(seriesKey(labels)));
    const stale = successor.group
      .continueLane(lane, running, isRecorded)
      .filter((labels) => !continuedKeys.has(seriesKey(labels)) && !successor.group.inherits(labels))
      .filter((labels) => !moved.some(({ rule }) => isRecordedAs(rule, labels)));
    const byEnd = Map.groupBy(stale.filter(mayContinue), (labels) =>
      endOf({ tenant, labels, dueMs: timeMs, intervalMs }),
    );
    for (const [ownMs, ended] of byEnd) yield [lane, { tenant, timeMs: ownMs - 1, elements: [], ended }];
    yield [lane, { tenant, timeMs, elements: [], ended: stale.filter((labels) => !mayContinue(labels)) }];
  }
}

/**
 * Returns the rules of other groups that go on with an old version's series, which other rules read. Those groups
 * switch at other times, so a marker would hide the series from its readers.
 */
function movedRules(
  old: readonly PlannedRule[],
  others: readonly PlannedGroup[],
  arriving: Groups['arriving'],
): readonly PlannedRule[] {
  // A rule may be edited as it moves. Once it runs, only the same expression tells it from a namesake.
  const isOld = (rule: PlannedRule): boolean => old.length === 0 || arriving.has(rule) || isAmong(old, rule);
  return others.flatMap(({ rules }) => rules.filter((rule) => rule.isInHistory === true && isOld(rule)));
}

function isAmong(rules: readonly PlannedRule[], { rule: { record, text } }: PlannedRule): boolean {
  return rules.some(({ rule }) => rule.record === record && rule.text === text);
}

/** The old version's results end earlier in a lane that is behind. Its successor may have recorded that evaluation. */
function endOfLane(
  lane: Lane,
  endMs: number,
  { group: { planned, recorded }, before }: Successor,
): { readonly timeMs: number; readonly isRecorded: boolean } {
  const lastMs = recorded && recordedTimeOf(recorded, lane);
  const isLevelAtNewTick = lastMs === recorded?.atMs && lastMs !== before?.atMs;
  if (lastMs === undefined || isLevelAtNewTick) return { timeMs: endMs, isRecorded: true };
  const evaluatedMs = lastEvaluation(planned.group, lastMs);
  const isRecorded = before !== undefined && recordedTimeOf(before, lane) < evaluatedMs;
  return { timeMs: isRecorded ? evaluatedMs : evaluatedMs + planned.group.intervalMs, isRecorded };
}
