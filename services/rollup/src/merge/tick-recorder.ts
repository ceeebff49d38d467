import { FEDERATED_KIND, PROVISIONAL_KIND, SUBQUERY_KIND } from '@tandem/records';
import { hasAlertingRules, hasLanePerCluster, isEvaluation, type PlannedGroup } from '@tandem/rules/groups';
import type { Lane } from '@tandem/rules/lanes';
import type { LaneOutcome } from '@tandem/rules/merge';

import { lostPartsOf } from '../long-windows/deleted-parts.ts';
import { hasLongWindows } from '../long-windows/long-windows.ts';
import { longWindowsIn } from '../past/beginnings.ts';
import type { Past } from '../past/past.ts';
import type { CompleteEvaluation } from '../pending/pending-evaluations.ts';
import { encodeRecorded, type RecordAddress, type Recorded } from '../records/rollups.ts';
import type { GroupState } from './group-state.ts';
import type { LostTicks } from './lost-ticks.ts';
import type { MergeContext } from './merge-context.ts';
import { readMissedTenants } from './missed-tenants.ts';
import { reportFailures } from './merge-observer.ts';
import type { MergeOutbox } from './merge-outbox.ts';
import type { PrimaryHistory } from './primary-history.ts';
import type { GroupVersions } from './versions/group-versions.ts';
import type { OldVersion } from './versions/retired-series.ts';

interface RunParts {
  readonly versions: GroupVersions;
  readonly history: PrimaryHistory;
  readonly past: Pick<Past, 'filling'>;
  readonly outbox: MergeOutbox;
  /** Commits the output so far. */
  readonly commit: () => Promise<void>;
}

/** Turns the complete evaluations of a merge partition into records for `rollups`. */
export class TickRecorder {
  readonly #context: MergeContext;
  readonly #run: RunParts;
  /** The latest tick for which it has read the index of long windows. */
  #indexReadForMs = -Infinity;
  /** Those of all groups. */
  #longWindows: ReturnType<typeof longWindowsIn> | undefined;

  constructor(context: MergeContext, run: RunParts) {
    this.#context = context;
    this.#run = run;
  }

  /** Ends the alerts and the series of the groups that the checkpoint lists and the rules lack. */
  async endRemovedGroups(): Promise<void> {
    const { versions, outbox } = this.#run;
    this.resolveAlertsOfGone();
    const markers = await versions.endRemoved();
    if (markers.length > 0) outbox.addResults(markers);
  }

  resolveAlertsOfGone(): void {
    const resolved = this.#context.alerts.retire(this.#run.versions.planned);
    if (resolved !== undefined) this.#run.outbox.addResults(resolved);
  }

  /** Evaluates a tick and writes its results, unless it belongs to another version of the group. */
  async record(group: GroupState, evaluation: CompleteEvaluation): Promise<void> {
    const { versions, history, past } = this.#run;
    const { planned } = group;
    const { timeMs } = evaluation;
    if (!versions.mayBegin(group, evaluation)) return;
    let stopped: OldVersion | undefined;
    if (group.isNew(evaluation)) {
      const isFirst = group.recorded === undefined;
      if (isFirst) stopped = await this.#begin(group, evaluation);
      await history.prepare(planned, evaluation, isFirst);
    }
    group.lost.ofHistory = this.#context.lostHistory.lost;
    group.lost.ofParts = await this.#lostParts(planned, timeMs);
    group.fillsOf = await past.filling.at(planned, timeMs);
    const hasConstants = group.isPrimary && !hasLanePerCluster(planned);
    const { tenants, access } = this.#context;
    if (hasConstants) await tenants.keepMissed(evaluation, planned.group.tenant, () => readMissedTenants(access));
    const whole = hasConstants ? tenants.complete(evaluation, planned.group.tenant) : evaluation;
    this.#evaluate(group, whole, stopped);
  }

  async #lostParts(planned: PlannedGroup, timeMs: number): Promise<LostTicks['ofParts']> {
    const { parts, rules, claim } = this.#context;
    // A source in another process may have found a deletion at this very tick.
    if (timeMs > this.#indexReadForMs && hasLongWindows([planned])) {
      await parts.index.refresh(claim.signal);
      this.#indexReadForMs = timeMs;
    }
    if (parts.index.deletion === undefined) return undefined;
    // A group without long windows may read the results of any other.
    const windows = hasLongWindows([planned])
      ? longWindowsIn([planned])
      : (this.#longWindows ??= longWindowsIn(rules.groups));
    return (tenant) => lostPartsOf(parts.index, windows, tenant, timeMs);
  }

  /** Prepares the first tick of a group's version. Returns the version that it replaces after a restart. */
  async #begin(group: GroupState, first: CompleteEvaluation): Promise<OldVersion | undefined> {
    const { timeMs } = first;
    const { alerts } = this.#context;
    const { versions, outbox, commit } = this.#run;
    const { planned, isPrimary } = group;
    if (isPrimary && planned.primary !== undefined) {
      await commit();
      await versions.takeOver(group, first);
    }
    const moved = await alerts.follow(planned, isPrimary);
    if (moved.length > 0) outbox.addResults(moved);
    const inherited = isPrimary ? await alerts.inherit(planned, timeMs) : [];
    if (inherited.length > 0) outbox.addResults(inherited);
    return versions.readStopped(group, timeMs);
  }

  #evaluate(group: GroupState, evaluation: CompleteEvaluation, stopped: OldVersion | undefined): void {
    const { alerts, results, now } = this.#context;
    const { versions, history, outbox } = this.#run;
    const { planned } = group;
    const { timeMs } = evaluation;
    const isNew = group.isNew(evaluation);
    const isAhead = group.isAhead(timeMs) && timeMs >= evaluation.position.atMs;
    group.duplicates.note(planned, evaluation);
    const before = group.position;
    const outcomes = group.evaluate(evaluation, group.isPrimary ? history.current : undefined);
    if (!isNew) return;
    for (const outcome of outcomes) this.#writeLane(group, outcome, evaluation);
    const summaries = isAhead ? group.summarise(timeMs) : [];
    outbox.addResults(summaries.flatMap((summary) => alerts.encode(planned, summary)));
    results.note(planned, evaluation, outcomes, now());
    if (isEvaluation(planned, timeMs)) this.#count(planned, timeMs, outcomes, isAhead);
    const hadOlder = versions.olderThan(group).length > 0;
    for (const { writer, lane, markers } of versions.replaceOlder({ group, output: outcomes, before }, timeMs, stopped))
      this.#write(writer, lane, markers);
    if (hadOlder) this.resolveAlertsOfGone();
  }

  #writeLane(group: GroupState, outcome: LaneOutcome, { timeMs, dueAtMs }: CompleteEvaluation): void {
    const { observer, alerts: stored } = this.#context;
    const { planned } = group;
    const { lane, tenant, steps, elements, ended, left = [], provisional, unstored, alerts } = outcome;
    reportFailures(observer, planned, outcome, timeMs);
    for (const { rule, problem } of alerts?.templateFailures ?? []) observer.templateFailed(planned, rule, problem);
    if (alerts !== undefined) this.#run.outbox.addResults(stored.encode(planned, { ...alerts.snapshot, dueAtMs }));
    if (provisional !== undefined) this.#encode(group, provisional, { kind: PROVISIONAL_KIND });
    const stepElements = steps.flatMap((step) => (step.outcome.ok ? step.outcome.elements : []));
    this.#encode(group, { tenant, timeMs, elements: stepElements, ended: [] }, { kind: SUBQUERY_KIND });
    if (unstored !== undefined) this.#encode(group, { tenant, timeMs, ...unstored }, { kind: SUBQUERY_KIND });
    if (left.length > 0) this.#write(group, lane, { tenant, timeMs: timeMs - 1, elements: [], ended: left });
    this.#write(group, lane, { tenant, timeMs, elements, ended });
  }

  #write(group: GroupState, lane: Lane, recorded: Recorded): void {
    const { forwarded, withheld } = group.duplicates.split(lane, recorded);
    this.#encode(group, forwarded, { kind: undefined });
    if (withheld !== undefined) {
      this.#encode(group, withheld, { kind: FEDERATED_KIND, isWithheld: true });
      this.#context.observer.withheld(group.planned, withheld.elements);
    }
    this.#run.history.current?.of(recorded.tenant).add(recorded.timeMs, [], recorded.ended);
  }

  #encode(group: GroupState, output: Recorded, about: Pick<RecordAddress, 'kind' | 'isWithheld'>): void {
    const recorded = group.withoutRepeats(output);
    if (recorded.elements.length + recorded.ended.length === 0) return;
    const { claim, settings } = this.#context;
    const address = { group: group.planned.id, topic: settings.topics.rollups, partition: claim.partition, ...about };
    this.#run.outbox.addResults(encodeRecorded(recorded, address));
  }

  /** Counts an evaluation once for each tenant, or once for all clusters. A group with alerts counts when those run. */
  #count(planned: PlannedGroup, timeMs: number, outcomes: readonly LaneOutcome[], isAhead: boolean): void {
    const { observer, results } = this.#context;
    const total = (): number => results.of(planned)?.series.reduce((a, b) => a + b, 0) ?? 0;
    if (hasLanePerCluster(planned) && isAhead) observer.recorded(planned, timeMs, total());
    const counted = hasAlertingRules(planned) ? 'provisional' : 'recording';
    for (const { lane, tenant, pass, elements } of outcomes) {
      if (lane !== tenant || (pass !== 'whole' && pass !== counted)) continue;
      observer.recorded(planned, timeMs, pass === 'whole' ? elements.length : total());
    }
  }
}
