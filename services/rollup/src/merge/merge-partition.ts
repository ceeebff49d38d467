import type { Claim, LogRecord, OutgoingRecord, RecordReader } from '@tandem/log';
import { METRIC_NAME } from '@tandem/prometheus/promql';
import type { Label } from '@tandem/prometheus/series';
import { FEDERATED_KIND, rollupProgressRecord, SUBQUERY_KIND } from '@tandem/records';

import type { ActiveRules } from '../active-rules.ts';
import { StoredAlerts } from '../alerting/stored-alerts.ts';
import { seriesKey } from '../engine/grouping.ts';
import type { TenantWindows } from '../engine/leaves/tenant-windows.ts';
import {
  groupNameOf,
  homePartitionOf,
  isEvaluation,
  lastEvaluation,
  type PlannedGroup,
  sharedNames,
} from '../engine/plan/planned-group.ts';
import { longReachOf } from '../engine/plan/program.ts';
import type { TickOutcome } from '../engine/results/merge-stage.ts';
import { ruleNameOf } from '../engine/plan/rule.ts';
import type { CompleteEvaluation } from '../engine/results/pending-evaluations.ts';
import { LongWindows, type SharedParts } from '../long-windows/long-windows.ts';
import { HISTORY_PARTITION, historyWriterOf } from '../long-windows/part-index.ts';
import { addedGroupsHeaders, readAddedGroups } from '../records/added-groups.ts';
import { decodePartials } from '../records/partials.ts';
import { encodeRecorded, readProgress, type Recorded } from '../records/rollups.ts';
import type { RollupSettings } from '../settings.ts';
import { MergeResults } from '../status/rule-status.ts';
import { GroupState, type LastEvaluation, type TenantOutcome } from './group-state.ts';
import { takeOver } from './handover.ts';
import { HomeHistory } from './home-history.ts';
import { KnownTenants } from './known-tenants.ts';
import { readLastRecorded } from './last-recorded.ts';

export interface MergeObserver {
  recorded(group: PlannedGroup, timeMs: number, series: number): void;
  failed(group: PlannedGroup, rule: string, problem: string): void;
  templateFailed(group: PlannedGroup, rule: string, problem: string): void;
  /** Results are not forwarded, because the stream has the same series. */
  withheld(group: PlannedGroup, results: Recorded['elements']): void;
  /** Evaluations were skipped because a source partition did not send its partials. */
  skipped(group: PlannedGroup, evaluations: number): void;
  /** A record, or a native histogram in it, could not be decoded. */
  unreadable(topic: 'partials' | 'rollups' | 'windows', problem: string): void;
  /** A home began a group although another partition had not recorded the evaluations before. */
  beganEarly(group: PlannedGroup, behind: number): void;
  /** A group is no longer evaluated in this partition. */
  gone(group: PlannedGroup): void;
}

interface MergePartitionOptions {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'offsetAt' | 'partitions'>;
  readonly claim: Claim;
  readonly settings: RollupSettings;
  readonly rules: ActiveRules;
  readonly parts: SharedParts;
  readonly observer: MergeObserver;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  /** Returns when this instance began to run its present rules, Unix ms. */
  readonly loadedAtMs: () => number;
}

/** Runs the merge stage on one claimed partition of `partials` (see "Two stages" in SPEC.md). */
export class MergePartition {
  readonly results = new MergeResults();
  readonly #options: MergePartitionOptions;
  #groups = new Map<string, GroupState>();
  #history: HomeHistory | undefined;
  readonly #alerts: StoredAlerts;
  readonly #tenants: KnownTenants;
  #committed: number;
  /** The output that has not been committed yet. */
  #outputs: OutgoingRecord[] = [];
  #hasRecorded = false;
  /** The progress that was found in `rollups`, by group id. */
  #restored: ReadonlyMap<string, number> = new Map();
  #addedMs: ReadonlyMap<string, number> = new Map();
  #nameOf = groupNameOf;

  constructor(options: MergePartitionOptions) {
    this.#options = options;
    this.#committed = options.claim.position;
    const { log, claim, settings, observer } = options;
    this.#tenants = new KnownTenants(settings.silentTenants);
    this.#alerts = new StoredAlerts({
      ...{ log, topic: settings.topics.rollups, partition: claim.partition, signal: claim.signal },
      unreadable: (problem) => observer.unreadable('rollups', problem),
    });
  }

  /** The windows of the recorded series that rules read, if this partition keeps them. */
  get history(): TenantWindows | undefined {
    return this.#history?.current?.windows;
  }

  /** Runs until the claim ends. Rejects when a commit fails. */
  async run(): Promise<void> {
    const { claim } = this.#options;
    // This pins the starting offset for later owners if nothing has been committed yet.
    await claim.commit(this.#committed);
    try {
      while (await this.#runUntilChange());
    } finally {
      this.#replaceGroups(new Map());
    }
  }

  /**
   * Resumes from the committed offset, just as a new owner would.
   *
   * @returns whether it stopped because the rules changed
   */
  async #runUntilChange(): Promise<boolean> {
    const { log, claim, rules } = this.#options;
    const { topic, partition } = claim;
    const { changed } = rules;
    const signal = AbortSignal.any([claim.signal, changed]);
    const previous = [...this.#groups.values()];
    await this.#alerts.restore(rules.external);
    this.#replaceGroups(await this.#restoreGroups());
    this.#resolveAlertsOfGone();
    for (const group of previous) {
      const { recordedMs = -Infinity, planned } = group;
      if (!this.#has(group))
        this.#endSeries(group, lastEvaluation(planned.group, recordedMs) + planned.group.intervalMs);
    }
    await this.#commit(this.#committed);
    for await (const batch of log.read({ topic, partition, from: this.#committed, isTransient: true, signal })) {
      for (const record of batch.records) await this.#consume(record);
      await this.#commit(batch.nextOffset);
    }
    return changed.aborted && !claim.signal.aborted;
  }

  #replaceGroups(groups: Map<string, GroupState>): void {
    const previous = [...this.#groups.values()];
    this.#groups = groups;
    for (const { planned } of previous.filter((group) => !this.#has(group))) {
      this.results.forget(planned);
      this.#options.observer.gone(planned);
    }
  }

  #resolveAlertsOfGone(): void {
    const resolved = this.#alerts.retire(Array.from(this.#groups.values(), ({ planned }) => planned));
    this.#outputs.push(...(resolved ?? []));
    this.#hasRecorded ||= resolved !== undefined;
  }

  /** Whether any version of a group is being evaluated. */
  #has({ planned }: GroupState): boolean {
    return [...this.#groups.keys()].some((id) => groupNameOf(id) === groupNameOf(planned.id));
  }

  /**
   * Writes stale markers for a retired group. If another rule might continue a series, in any partition, its marker is
   * dated 1 ms earlier so that the new sample supersedes it.
   *
   * @param successor the replacing version, whose home ends the series that it inherits
   * @param replacement its output at that time, which gets no markers
   */
  #endSeries(
    group: GroupState,
    timeMs: number,
    successor?: GroupState,
    replacement: readonly TenantOutcome[] = [],
  ): void {
    if (group.isFederatedOnly) return;
    const rules = this.#options.rules.configured.flatMap((other) => other.rules.map(({ rule }) => rule.record));
    const recorded = new Set(rules);
    const isNamed = group.planned.rules.every(({ rule }) => rule.record !== '');
    const mayContinue = (labels: readonly Label[]): boolean =>
      !isNamed || labels.some(({ name, value }) => name === METRIC_NAME && recorded.has(value));
    for (const { tenant, ended } of group.retire()) {
      const elements = replacement.find((outcome) => outcome.tenant === tenant)?.elements ?? [];
      const continuedKeys = new Set(elements.map(({ labels }) => seriesKey(labels)));
      const stale = ended.filter(
        (labels) => !continuedKeys.has(seriesKey(labels)) && successor?.inherits(labels) !== true,
      );
      this.#write(group, { tenant, timeMs: timeMs - 1, elements: [], ended: stale.filter(mayContinue) });
      this.#write(group, { tenant, timeMs, elements: [], ended: stale.filter((labels) => !mayContinue(labels)) });
    }
  }

  #write(group: GroupState, recorded: Recorded): void {
    const { forwarded, withheld } = group.twins.split(recorded);
    this.#encode(group, forwarded, group.isFederatedOnly ? FEDERATED_KIND : undefined);
    if (withheld !== undefined) {
      this.#encode(group, withheld, FEDERATED_KIND, true);
      this.#options.observer.withheld(group.planned, withheld.elements);
    }
    if (!group.isFederatedOnly) this.#history?.current?.of(recorded.tenant).add(recorded.timeMs, [], recorded.ended);
  }

  #encode(group: GroupState, output: Recorded, kind: string | undefined, isWithheld = false): void {
    const recorded = group.withoutRepeats(output);
    if (recorded.elements.length + recorded.ended.length === 0) return;
    const { claim, settings } = this.#options;
    const address = { group: group.planned.id, topic: settings.topics.rollups, partition: claim.partition, kind };
    this.#outputs.push(...encodeRecorded(recorded, { ...address, isWithheld }));
    this.#hasRecorded = true;
  }

  async #commit(position: number): Promise<void> {
    const needed = [...this.#groups.values()].map(({ pending }) => pending.from ?? Infinity);
    const next = Math.min(position, ...needed);
    // Progress is written even for empty evaluations, because the next owner and every source resume from it.
    const outputs = this.#hasRecorded ? [...this.#outputs, this.#progress()] : this.#outputs;
    if (outputs.length === 0 && next === this.#committed) return;
    this.#outputs = [];
    this.#hasRecorded = false;
    await this.#options.claim.commit(next, outputs);
    this.#committed = next;
  }

  async #restoreGroups(): Promise<Map<string, GroupState>> {
    const { log, claim, settings, rules } = this.#options;
    const { deduped, partials, rollups } = settings.topics;
    const all = rules.groups;
    const sources = await log.partitions(deduped);
    const source = { topic: rollups, partition: claim.partition, signal: claim.signal };
    const recorded = await readProgress(log, source);
    this.#restored = recorded;
    this.#addedMs = await readAddedGroups(log, source, all, this.#options.loadedAtMs(), settings);
    await this.#tenants.restore(log, source);
    const series = await readLastRecorded(log, source, recorded, all, settings.maxDecodedBytes);
    const partitions = await log.partitions(partials);
    const atHome = new Set(all.filter((planned) => homePartitionOf(planned, partitions) === claim.partition));
    this.#history = this.#createHistory(all, atHome, Math.max(-Infinity, ...recorded.values()));
    const nameOf = (this.#nameOf = sharedNames(all));
    const lastByName = new Map<string, LastEvaluation>();
    for (const [id, timeMs] of recorded) {
      const last = lastByName.get(nameOf(id));
      if (last === undefined || last.timeMs < timeMs) lastByName.set(nameOf(id), { timeMs });
    }
    const groups = new Map<string, GroupState>();
    const started = new Set<string>();
    for (const planned of all) {
      const name = nameOf(planned.id);
      if (started.has(name)) continue;
      const isHome = atHome.has(planned);
      const hasBegun = recorded.has(planned.id);
      // Without a reload, the earlier home may have stopped before this partition, so the sources say where to begin.
      const isAlone = all.every((other) => other === planned || nameOf(other.id) !== name);
      if (isHome && planned.home !== undefined && !hasBegun && isAlone) lastByName.delete(name);
      const last = lastByName.get(name) ?? { timeMs: -Infinity };
      lastByName.set(name, last);
      if (hasBegun) started.add(name);
      const isFederatedOnly = rules.isFederatedOnly(planned);
      const limits = settings.pending;
      const group = new GroupState({
        planned,
        sources,
        limits,
        isHome,
        last,
        isFederatedOnly,
        hasBegun,
        alerts: this.#alerts.of(planned),
      });
      group.restore(series.before(Infinity, planned.id));
      groups.set(planned.id, group);
    }
    return groups;
  }

  #createHistory(all: readonly PlannedGroup[], atHome: ReadonlySet<PlannedGroup>, recordedMs: number): HomeHistory {
    const { log, claim, settings, rules, parts, observer } = this.#options;
    const { partition, signal } = claim;
    // The offset stays, because other evaluations that the same record completed may not have been recorded yet.
    const commit = (records: readonly OutgoingRecord[] = []): Promise<void> => {
      this.#outputs.push(...records);
      return this.#commit(this.#committed);
    };
    const longWindows = new LongWindows({
      ...{ ...parts, log, commit, signal },
      topics: settings.topics,
      owner: { stage: 'history', partition: HISTORY_PARTITION, writer: historyWriterOf(partition) },
      sharedReachMs: longReachOf(all.flatMap(({ historyLeaves }) => historyLeaves)),
      unreadable: (problem) => observer.unreadable('windows', problem),
    });
    const unreadable = (problem: string): void => observer.unreadable('rollups', problem);
    const otherIds = new Set(rules.configured.map(({ id }) => id));
    for (const { id } of atHome) otherIds.delete(id);
    const groups = { partition, groups: [...atHome], otherIds };
    return new HomeHistory({ log, settings, ...groups, recordedMs, longWindows, commit, signal, unreadable });
  }

  async #consume(record: LogRecord): Promise<void> {
    const { observer } = this.#options;
    const decoded = decodePartials(record);
    if (!decoded.ok) {
      observer.unreadable('partials', decoded.problem);
      return;
    }
    // Unknown groups come from instances with a different configuration.
    const group = this.#groups.get(decoded.group);
    if (group === undefined) return;
    const { complete, skipped } = group.pending.add(decoded.partials, record.offset, record.timestampMs);
    // Until a new version starts, the old version records the evaluations that it misses.
    if (skipped > 0 && this.#replacedBy(group).length === 0) observer.skipped(group.planned, skipped);
    for (const evaluation of complete) {
      const { planned, recordedMs } = group;
      const { timeMs } = evaluation;
      // A new version takes over at an evaluation of its rules, so that their series continue.
      if (!isEvaluation(planned, timeMs) && this.#replacedBy(group).length > 0) continue;
      if (group.isNew(timeMs)) {
        const isFirst = recordedMs === undefined;
        if (isFirst && group.isHome && planned.home !== undefined) await this.#takeOver(group, timeMs);
        if (isFirst) await this.#alerts.follow(planned, group.isHome);
        await this.#history?.prepare(planned, timeMs, isFirst);
      }
      this.#record(group, group.isHome ? this.#tenants.complete(evaluation) : evaluation);
    }
  }

  async #takeOver(group: GroupState, timeMs: number): Promise<void> {
    const { log, claim, settings, rules, observer } = this.#options;
    const { planned } = group;
    await this.#commit(this.#committed);
    const onLate = (partition: number): void => observer.beganEarly(planned, partition);
    const earlier = await takeOver(planned, timeMs, {
      log,
      settings,
      groups: rules.configured,
      nameOf: this.#nameOf,
      signal: claim.signal,
      onLate,
    });
    if (earlier !== undefined) group.inherit(earlier, timeMs);
  }

  #record(group: GroupState, evaluation: CompleteEvaluation): void {
    const { planned, recordedMs } = group;
    const { timeMs, dueAtMs } = evaluation;
    group.twins.note(planned, evaluation);
    const evaluated = group.evaluate(evaluation, group.isHome ? this.#history?.current : undefined);
    for (const { tenant, outcomes, steps, elements, ended, alerts } of evaluated) {
      this.#reportFailures(planned, { outcomes, steps });
      for (const { rule, problem } of alerts?.templateFailures ?? [])
        this.#options.observer.templateFailed(planned, rule, problem);
      if (alerts !== undefined) this.#outputs.push(...this.#alerts.encode(planned, { ...alerts.snapshot, dueAtMs }));
      if (isEvaluation(planned, timeMs)) this.#options.observer.recorded(planned, timeMs, elements.length);
      const stepElements = steps.flatMap(({ outcome }) => (outcome.ok ? outcome.elements : []));
      this.#encode(group, { tenant, timeMs, elements: stepElements, ended: [] }, SUBQUERY_KIND);
      this.#write(group, { tenant, timeMs, elements, ended });
    }
    if (group.recordedMs === recordedMs) return;
    this.#hasRecorded = true;
    this.results.note(planned, timeMs, evaluated, this.#options.now());
    const replaced = this.#replacedBy(group);
    if (replaced.length === 0) return;
    for (const old of replaced) this.#endSeries(old, timeMs, group, evaluated);
    this.#replaceGroups(new Map([...this.#groups].filter(([, each]) => !replaced.includes(each))));
    this.#resolveAlertsOfGone();
  }

  /** Returns the older versions of a group, which follow it in the list. */
  #replacedBy(group: GroupState): readonly GroupState[] {
    const all = [...this.#groups.values()];
    const name = this.#nameOf(group.planned.id);
    return all.slice(all.indexOf(group) + 1).filter(({ planned }) => this.#nameOf(planned.id) === name);
  }

  #reportFailures(planned: PlannedGroup, { outcomes, steps }: TickOutcome): void {
    for (const { of, outcome } of [
      ...steps,
      ...outcomes.map((outcome, index) => ({ of: planned.rules[index], outcome })),
    ]) {
      const { problem } = outcome;
      if (problem === undefined) continue;
      this.#options.observer.failed(planned, of === undefined ? '' : ruleNameOf(of.rule) || of.rule.text, problem);
    }
  }

  /** Builds the last record of a transaction, which tells the next owner how far each group has got. */
  #progress(): OutgoingRecord {
    const { claim, settings } = this.#options;
    const recorded = [...this.#groups.values()].flatMap(({ planned: { id }, recordedMs }) =>
      recordedMs === undefined ? [] : [[id, recordedMs] as const],
    );
    // Until a group has recorded, the progress of its previous version tells the sources where to resume.
    const waiting = new Set([...this.#groups.keys()].map(groupNameOf));
    for (const [id] of recorded) waiting.delete(groupNameOf(id));
    const previous = [...this.#restored].filter(([id]) => waiting.has(groupNameOf(id)));
    const groups = Object.fromEntries([...previous, ...recorded]);
    const { value, headers } = rollupProgressRecord.encode({ groups });
    const added = addedGroupsHeaders(this.#addedMs, waiting);
    return {
      topic: settings.topics.rollups,
      partition: claim.partition,
      key: null,
      value,
      headers: { ...headers, ...this.#alerts.headers, ...this.#tenants.headers, ...added },
    };
  }
}
