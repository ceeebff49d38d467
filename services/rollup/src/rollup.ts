import { createHash } from 'node:crypto';

import type { Claim, ConsumerGroups, Membership, ProgressReader, RecordAppender, RecordReader } from '@tandem/log';
import { LagTracker } from '@tandem/log/lag';
import { outwait, outwaitingReader, type WarmState, WarmUps } from '@tandem/log/state';
import { labelValue } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { RulesMemory } from '@tandem/rules/budget';
import { groupLabel, type PlannedGroup } from '@tandem/rules/groups';
import { Supervisor } from '@tandem/runtime/lifecycle';
import { MemoryBudget, OverBudgetReport } from '@tandem/runtime/memory';
import type { Instruments, Logger, Metrics } from '@tandem/runtime/telemetry';

import { readCommonPositions } from './checkpoint/read.ts';
import { hasLongWindows, type SharedParts } from './long-windows/long-windows.ts';
import { PartIndex, SAVED_STAGE, storedBytes } from './long-windows/part-index.ts';
import { trimParts } from './long-windows/part-trimmer.ts';
import type { SeriesLayout } from './long-windows/series-owner.ts';
import { FailureLog } from './merge/failure-log.ts';
import type { MergeObserver } from './merge/merge-observer.ts';
import { MergePartition } from './merge/merge-partition.ts';
import { WarmResults } from './merge/warm-results.ts';
import { ROLLUP_METRICS } from './metrics.ts';
import { longWindowsIn } from './past/beginnings.ts';
import type { PastOptions } from './past/past.ts';
import type { StoreWait } from './past/store-waits.ts';
import { checkIntervalOf, type RollupSettings } from './settings.ts';
import { Metronome } from './source/metronome.ts';
import { Present } from './source/present.ts';
import type { SourcePeer } from './source/source-checks.ts';
import type { SourceObserver } from './source/source-observer.ts';
import { SourcePartition } from './source/source-partition.ts';
import { warmUpSource } from './source/warm-up.ts';
import { longestWindowIn } from './status/longest-window.ts';
import { RuleStatus } from './status/rule-status.ts';
import type { GroupReport } from './status/rules-report.ts';
import type { ActiveRules } from './versions/active-rules.ts';

export interface RollupOptions {
  readonly log: ConsumerGroups & ProgressReader & RecordAppender & RecordReader;
  /** The prefix of the consumer group names. */
  readonly groupPrefix: string;
  readonly settings: RollupSettings;
  /** The rules, which may be reloaded while the service runs. */
  readonly rules: ActiveRules;
  /** Returns the log's active layout. It is only called after the log has been used. */
  readonly layout: () => SeriesLayout;
  readonly logger: Logger;
  readonly metrics: Pick<Metrics, 'instruments' | 'beforeRead' | 'beforeRender'>;
  /** Without one, memory has no limit. */
  readonly budget?: MemoryBudget | undefined;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  /** Resolves to whether senders can deliver samples. While they cannot, time stands still for rules. */
  readonly isReceiving: () => Promise<boolean>;
  /** Resolves to the store from which windows are filled, if one is set. */
  readonly store?: PastOptions['store'];
  /** Resolves to whether long windows take more of the log than they may. */
  readonly areWindowsOverfull?: () => Promise<boolean>;
}

/** The service as a component of a process. */
export interface RollupService {
  readonly name: 'rollup';
  /** Reads the index of parts. From then on parts expire, even if no rule has a long window any more. */
  loadParts(signal: AbortSignal): Promise<void>;
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Returns the reason the service is not ready, if any. */
  readiness(): string | undefined;
  /** Returns how each rule does in the partitions of this instance. */
  report(): readonly GroupReport[];
}

/** A stage's consumer group, input topic and partition handler. */
interface Stage {
  readonly group: string;
  readonly topic: string;
  readonly run: (claim: Claim, telemetry: PartitionTelemetry) => Promise<void>;
  readonly warmUps: Pick<WarmUps<WarmState>, 'warmUp'>;
}

/** Computes recording rules on `deduped`, in two stages, each shared by all instances. */
export function createRollup(given: RollupOptions): RollupService {
  const stopping = new AbortController();
  const options = outwaiting(given, stopping.signal);
  const { log, logger } = options;
  const metrics = options.metrics.instruments(ROLLUP_METRICS);
  const memberships: Membership[] = [];
  /** The partitions whose windows are being rebuilt. */
  const rebuilding = new Set<Claim>();
  let hasCaughtUp = false;
  publishLookback(options);
  publishHash(options);
  const parts = createSharedParts(options);
  const status = new RuleStatus(options.rules);
  publishStoreWait(options, status);
  const supervisor = new Supervisor(options);
  const memory = new RulesMemory(options.budget ?? new MemoryBudget(), new OverBudgetReport(options.metrics, logger));
  const failures = new FailureLog(logger);
  const join = ({ group, topic, run, warmUps }: Stage): Promise<Membership> =>
    log.join({
      group,
      topics: [topic],
      // Old data is not backfilled. Rules start now, with a full window.
      initial: 'end',
      keepsState: true,
      warmUp: (upcoming) => warmUps.warmUp(upcoming),
      onClaim: async (claim) => {
        metrics.claims.inc({ topic });
        try {
          await run(claim, { metrics, logger, failures, partition: claim.partition });
        } finally {
          metrics.claims.dec({ topic });
        }
      },
      onError: supervisor.watch({
        name: `rules on ${topic}`,
        problem: 'roll-ups interrupted, resuming from the committed offset',
        signal: stopping.signal,
      }),
    });
  return {
    name: 'rollup',
    loadParts: (signal) => parts.index.refresh(signal),
    report: () => status.report(),
    async start() {
      startTasks(options, parts.index, supervisor, stopping.signal);
      const task = { name: 'memory of rules', problem: 'cannot check the memory of rules', signal: stopping.signal };
      void supervisor.repeat(task, { intervalMs: checkIntervalOf(options.settings) }, () => memory.check());
      for (const stage of createStages({ ...options, supervisor, memory }, parts, rebuilding, status))
        memberships.push(await join(stage));
    },
    async stop() {
      stopping.abort();
      await Promise.all(memberships.splice(0).map((membership) => membership.leave()));
      memory.close();
    },
    readiness() {
      // Once caught up, the service stays ready even while it takes over more partitions.
      hasCaughtUp ||= memberships.length > 0 && rebuilding.size === 0;
      return hasCaughtUp || rebuilding.size === 0
        ? undefined
        : `the windows of ${rebuilding.size} partitions are being rebuilt`;
    },
  };
}

/** Makes all look-ups wait out an outage of the log, because a partition that fails loses its windows. */
function outwaiting(options: RollupOptions, signal: AbortSignal): RollupOptions {
  const { log, isReceiving } = options;
  return {
    ...options,
    isReceiving: () => outwait(isReceiving, signal),
    log: {
      ...outwaitingReader(log, signal),
      committed: (...of) => outwait(() => log.committed(...of), signal),
      committedProgress: (...of) => outwait(() => log.committedProgress(...of), signal),
      append: (records) => log.append(records),
      join: (request) => log.join(request),
    },
  };
}

function publishLookback({ rules, metrics }: RollupOptions): void {
  const { lookback } = metrics.instruments(ROLLUP_METRICS);
  let published: readonly PlannedGroup[] | undefined;
  let labels: Record<'rule_group' | 'rule', string> | undefined;
  metrics.beforeRead(() => {
    if (published === rules.groups) return;
    published = rules.groups;
    const longest = longestWindowIn(published);
    if (labels !== undefined) lookback.remove(labels);
    if (longest === undefined) return;
    labels = { rule_group: groupLabel(longest.planned), rule: longest.rule };
    lookback.set(labels, longest.reachMs / 1000);
  });
}

/** A group waits for its share from every partition, so it stops if the owner of one does not know it. */
function publishHash({ rules, metrics }: RollupOptions): void {
  const { rules: info } = metrics.instruments(ROLLUP_METRICS);
  let published: readonly PlannedGroup[] | undefined;
  let labels: Record<'hash', string> | undefined;
  metrics.beforeRead(() => {
    if (published === rules.configured) return;
    published = rules.configured;
    const ids = published.map(({ id }) => id).toSorted();
    if (labels !== undefined) info.remove(labels);
    labels = { hash: createHash('sha256').update(ids.join('\n')).digest('hex').slice(0, 12) };
    info.set(labels, 1);
  });
}

function publishStoreWait({ metrics }: RollupOptions, status: RuleStatus): void {
  const { storeWait } = metrics.instruments(ROLLUP_METRICS);
  let labels: StoreWait | undefined;
  metrics.beforeRead(() => {
    if (labels !== undefined) storeWait.remove(labels);
    labels = status.storeWaits?.current;
    if (labels !== undefined) storeWait.set(labels, 1);
  });
}

function createSharedParts({ log, settings, rules, layout, metrics, store, now }: RollupOptions): SharedParts {
  const index = new PartIndex(log, settings.topics.windowIndex);
  const { partBytes, oldestPart, stored, trimmed, unreadable } = metrics.instruments(ROLLUP_METRICS);
  // The alert on this counter has to see its first increment.
  unreadable.inc({ topic: 'windows' }, 0);
  metrics.beforeRead(() => {
    const { trimmedUntilMs } = index;
    const windows = trimmedUntilMs === -Infinity ? [] : longWindowsIn(rules.groups);
    trimmed.set(Math.max(0, ...windows.map(({ reachMs }) => trimmedUntilMs - (now() - reachMs))) / 1000);
  });
  metrics.beforeRender(() => {
    stored.set(storedBytes([...index.parts].filter(({ stage }) => stage !== SAVED_STAGE)));
    for (const stage of ['source', 'history']) {
      const oldestMs = index.oldestMs(stage);
      if (oldestMs === Infinity) oldestPart.remove({ stage });
      else oldestPart.set({ stage }, oldestMs / 1000);
    }
  });
  const onWritten: SharedParts['onWritten'] = (stage, records) => {
    const bytes = records.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
    partBytes.inc({ stage }, bytes);
  };
  return { index, layout, onWritten, hasStore: async () => (await store?.()) !== undefined };
}

/** Starts what an instance does at every tick, whichever partitions it has. */
function startTasks(options: RollupOptions, index: PartIndex, supervisor: Supervisor, signal: AbortSignal): void {
  const { log, settings, rules, areWindowsOverfull: isOverfull } = options;
  const atEveryTick = (name: string, problem: string, step: () => Promise<void>): void => {
    void supervisor.repeat({ name, problem, signal }, { intervalMs: settings.tickMs }, step);
  };
  // Old versions of groups retire once every merge partition has recorded the new version.
  atEveryTick('retire rules', 'cannot read the progress of the new rules, so the old ones keep running', async () => {
    if (!rules.isChanging) return;
    rules.retire(await readCommonPositions(log, { topic: settings.topics.rollups, signal }));
  });
  atEveryTick('long windows', 'cannot read or trim the index of long windows, trying again', async () => {
    if (!index.isLoaded || (index.isEmpty && !hasLongWindows(rules.groups))) return;
    await index.refresh(signal);
    const room = { maxBytes: settings.windowsMaxBytes, isOverfull };
    await trimParts({ ...options, ...room, topic: settings.topics.windows, index, signal });
  });
}

function createStages(
  {
    log,
    groupPrefix,
    settings,
    rules,
    logger,
    metrics,
    now,
    isReceiving,
    store,
    supervisor,
    memory,
  }: RollupOptions & Pick<PastOptions, 'supervisor'> & { readonly memory: RulesMemory },
  parts: SharedParts,
  rebuilding: Set<Claim>,
  status: RuleStatus,
): readonly Stage[] {
  const peers = new Set<SourcePeer>();
  const metronome = new Metronome(checkIntervalOf(settings));
  const present = new Present(now, settings.usedIdleAfterMs);
  const lags = new Map<LagTracker, { readonly partition: string }>();
  const { lagRecords, lagSeconds } = metrics.instruments(ROLLUP_METRICS);
  metrics.beforeRead(async () => {
    await Promise.all(
      Array.from(lags, async ([lag, label]) => {
        const { records, seconds } = await lag.measure();
        if (!lags.has(lag)) return;
        lagRecords.set(label, records);
        lagSeconds.set(label, seconds);
      }),
    );
  });
  let loaded = { groups: rules.configured, atMs: now() };
  const loadedAtMs = (): number => {
    if (loaded.groups !== rules.configured) loaded = { groups: rules.configured, atMs: now() };
    return (loaded.atMs = Math.min(loaded.atMs, now()));
  };
  const sourceGroup = `${groupPrefix}rollup`;
  const ofSources = { log, settings, rules, parts, isReceiving, peers, metronome, loadedAtMs, present, memory };
  const warmSources = new WarmUps((upcoming) => {
    const observer = observeSource({ metrics: metrics.instruments(ROLLUP_METRICS), logger, ...upcoming });
    return warmUpSource({ ...ofSources, group: sourceGroup, observer }, upcoming);
  }, logger);
  const source: Stage['run'] = async (claim, telemetry) => {
    rebuilding.add(claim);
    const onRebuilt = (): void => {
      rebuilding.delete(claim);
    };
    const observer = observeSource(telemetry);
    const lag = new LagTracker(log, claim, now);
    const label = { partition: String(claim.partition) };
    lags.set(lag, label);
    try {
      const warm = await warmSources.take(claim);
      const partition = new SourcePartition({ ...ofSources, claim, observer, lag, onRebuilt });
      await runAmong(status.sources, partition, () => partition.run(warm));
    } finally {
      onRebuilt();
      lags.delete(lag);
      for (const gauge of [lagRecords, lagSeconds]) gauge.remove(label);
    }
  };
  const warmMerges = new WarmUps((upcoming) => WarmResults.begin({ ...upcoming, log, settings, rules, now }), logger);
  const merge: Stage['run'] = async (claim, telemetry) => {
    const common = {
      warm: await warmMerges.take(claim),
      log,
      claim,
      settings,
      rules,
      parts,
      now,
      loadedAtMs,
      store,
      supervisor,
      memory,
      logger: telemetry.logger,
    };
    const partition = new MergePartition({ ...common, observer: observeMerge(telemetry) });
    return runAmong(status.merges, partition, () => partition.run());
  };
  return [
    { group: sourceGroup, topic: settings.topics.deduped, run: source, warmUps: warmSources },
    { group: `${groupPrefix}rollup-merge`, topic: settings.topics.partials, run: merge, warmUps: warmMerges },
  ];
}

/** Keeps a partition in a set for as long as it runs. */
async function runAmong<Member>(running: Set<Member>, partition: Member, run: () => Promise<void>): Promise<void> {
  running.add(partition);
  try {
    await run();
  } finally {
    running.delete(partition);
  }
}

interface PartitionTelemetry {
  readonly metrics: Instruments<typeof ROLLUP_METRICS>;
  readonly logger: Logger;
  readonly failures: FailureLog;
  readonly partition: number;
}

/** Reports a source partition's events as metrics and log lines. */
function observeSource({ metrics, logger, partition }: Omit<PartitionTelemetry, 'failures'>): SourceObserver {
  const label = { partition: String(partition) };
  return {
    late: (group) => {
      metrics.late.inc({ rule_group: group });
    },
    incomplete: (sender) => {
      metrics.incomplete.inc(sender);
    },
    forgotten: (sender) => {
      metrics.incomplete.remove(sender);
    },
    skipped: (group, evaluations) => {
      metrics.skippedForCluster.inc({ rule_group: groupLabel(group) }, evaluations);
    },
    selected: (samples) => {
      metrics.selectedSamples.inc(samples);
    },
    old: () => {
      metrics.old.inc();
    },
    unreadable: (problem) => {
      metrics.unreadable.inc({ topic: 'deduped' });
      logger.warn({ partition, problem }, 'cannot decode a record in deduped, so rules skip it');
    },
    unreadablePart: (problem) => {
      metrics.unreadable.inc({ topic: 'windows' });
      logger.error({ partition, problem }, 'cannot read a part of the long windows, so rules lack its samples');
    },
    unsaved: (problem) => {
      logger.warn({ partition, problem }, 'cannot use the saved windows, so a restart reads all series of that time');
    },
    lost: ({ topic, from, to }) => {
      metrics.lostToRetention.inc(to - from);
      logger.error({ topic, partition, from, to }, 'retention or damage removed records before they were read');
    },
    lostTime: ({ of, fromMs, toMs }) => {
      const time = { ...(fromMs > 0 && { from: new Date(fromMs).toISOString() }), to: new Date(toMs).toISOString() };
      logger.warn({ partition, ...of, ...time }, 'samples are lost, so rules have no results that would read them');
    },
    progress: (series) => {
      metrics.series.set(label, series);
    },
    takenBack: (samples) => {
      metrics.takenBack.inc(samples);
    },
    ahead: (aheadMs) => {
      metrics.ahead.set(label, aheadMs / 1000);
    },
    ended: () => {
      metrics.series.remove(label);
      metrics.ahead.remove(label);
    },
  };
}

/** Reports a merge partition's events as metrics and log lines. */
function observeMerge({ metrics, logger, failures, partition }: PartitionTelemetry): MergeObserver {
  const duplicateMetrics = new Set<string>();
  return {
    recorded: (group, timeMs, series) => {
      const label = { rule_group: groupLabel(group) };
      metrics.evaluations.inc(label);
      // A counter has to exist at 0 for rate() to see its first increment.
      metrics.failures.inc(label, 0);
      metrics.skipped.inc(label, 0);
      metrics.lostEvaluations.inc(label, 0);
      metrics.last.set(label, timeMs / 1000);
      metrics.samples.set({ ...label, partition: String(partition) }, series);
    },
    failed: (group, rule, problem, timeMs) => {
      metrics.failures.inc({ rule_group: groupLabel(group) });
      failures.note({ group: groupLabel(group), rule, problem }, timeMs);
    },
    lost: (group) => {
      metrics.lostEvaluations.inc({ rule_group: groupLabel(group) });
    },
    templateFailed: (group, rule, problem) => {
      metrics.templateFailures.inc({ rule_group: groupLabel(group) });
      logger.warn({ group: groupLabel(group), rule, problem }, 'alerts have an error in place of a text');
    },
    withheld: (group, results) => {
      const counts = new Map<string, number>();
      for (const metric of results.map(({ labels }) => labelValue(labels, METRIC_NAME))) {
        counts.set(metric, (counts.get(metric) ?? 0) + 1);
      }
      for (const [metric, series] of counts) {
        metrics.withheld.inc({ rule_group: groupLabel(group), metric }, series);
        if (duplicateMetrics.has(metric)) continue;
        duplicateMetrics.add(metric);
        const message = 'senders run the same rule, so stores get their series and not these results';
        logger.info({ group: groupLabel(group), metric, series }, message);
      }
    },
    skipped: (group, evaluations) => {
      metrics.skipped.inc({ rule_group: groupLabel(group) }, evaluations);
    },
    unreadable: (topic, problem) => {
      metrics.unreadable.inc({ topic });
      logger.warn({ topic, partition, problem }, 'cannot decode a record, so rules skip it');
    },
    beganEarly: (group, behind) => {
      metrics.failures.inc({ rule_group: groupLabel(group) });
      logger.warn({ group: groupLabel(group), behind }, 'a partition lags, so changed rules lack its last results');
    },
    gone: (group) => {
      const label = { rule_group: groupLabel(group) };
      metrics.last.remove(label);
      metrics.samples.remove({ ...label, partition: String(partition) });
    },
  };
}
