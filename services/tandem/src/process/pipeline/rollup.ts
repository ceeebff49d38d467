import { embeddedDriverOf } from '@tandem/admin/log/embedded';
import { type RepartitionedLog, topicName } from '@tandem/log';
import { type ActiveRules, hasLongWindows, hasSavedLeaves } from '@tandem/rollup';
import { rollupSettings, rulePacker, RulesApi } from '@tandem/rollup/setup';
import { brokenSetReport, type GroupReport } from '@tandem/rollup/status';
import { clusterLabelsOf, hasRuleSets, longestLookbackOf, mayBringLongWindows, RuleSets } from '@tandem/rule-sources';
import { TandemError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { WindowsRoom } from '../../setup/log/space.ts';
import { behindGate, logGate } from '../../setup/log/stream-gate.ts';
import { hasStoredWindows, requireWindowTopics } from '../../setup/log/window-topics.ts';
import { logRefusal } from '../refused-files.ts';
import { RestartingRollup } from '../rollup-thread/restarting-rollup.ts';
import { FollowedFiles } from './followed-files.ts';
import { createNotifier } from './notifier.ts';
import { planNewRules, type PlannedVersion, planRules } from './plan-rules.ts';
import type { Reception } from './reception.ts';
import { RunningRules } from './running-rules.ts';
import type { BuiltServices, ServiceOptions } from './service-parts.ts';
import { untilCurrent } from './until-current.ts';

/** Reads wait out an outage, but a reload has to be answered. */
const CHECK_TIMEOUT_MS = 60_000;

/** Builds the rollup service, its notifier and its routes. @throws {CommandExit} 2 if a rule file is invalid */
export function createRollupParts(
  options: ServiceOptions,
  log: RepartitionedLog,
  reception: Reception,
): Partial<BuiltServices> & { readonly rules: ActiveRules } {
  const { config, logger, metrics, instance, instances } = options;
  const settings = rollupSettings(config);
  const lastGood = options.files?.rules;
  const initial = options.files?.initialRules ?? planNewRules(config, logger);
  const prefix = config.stream.kafka.topic_prefix;
  const common = { log, logger: logger.child({ component: 'rollup' }), metrics, now: Date.now };
  const room = new WindowsRoom(prefix);
  const rollup = new RestartingRollup({
    ...common,
    groupPrefix: prefix,
    settings,
    layout: () => ({
      version: log.layoutVersion,
      spread: config.stream.spread,
      byLabels: clusterLabelsOf(config.dedup),
    }),
    isReceiving: () => reception.isOpen(),
    areWindowsOverfull: () => {
      const usage = embeddedDriverOf(log)?.usage();
      return Promise.resolve(usage !== undefined && room.isExceeded(usage));
    },
  });
  const running = new RunningRules(initial, rollup, common.logger);
  const rules = running.active;
  const files = new FollowedFiles({ ...common, config, instances, running }, initial);
  const sets = hasRuleSets(config.rollup)
    ? new RuleSets({
        ...common,
        keys: config.rollup,
        topic: topicName(prefix, 'rule-sets'),
        group: `${prefix}rollup-rule-sets`,
        admission: () => running.planner,
        onChange: (all) => running.changeSets(all),
      })
    : undefined;
  const awaitsLongWindows = mayBringLongWindows(config.rollup);
  const warnUnsaved = (error: unknown): void =>
    common.logger.warn({ error }, 'a restart reads all series as far back as the longest window');
  let maySave = false;
  /** Rules run without saves too, so the topics need not be usable. */
  const allowSaves = async (signal: AbortSignal): Promise<void> => {
    try {
      await requireWindowTopics(config, signal, 'save windows');
      await rollup.loadParts(signal);
      maySave = true;
    } catch (error) {
      if (!(error instanceof TandemError)) throw error;
      warnUnsaved(error);
    }
  };
  const rulesGate = logGate('long windows', common.logger, async (signal) => {
    const planned = await startingRules(options, initial, signal);
    await files.load(planned, lastGood?.refusal !== undefined, await sets?.load(signal), signal);
    if (planned.source.longWindowProblem !== undefined) return;
    try {
      if (hasLongWindows(rules.groups) || (await hasStoredWindows(config, log, signal))) await rollup.loadParts(signal);
      else if (sets !== undefined || hasSavedLeaves(rules.groups) || config.rollup.backfill.url !== undefined)
        await allowSaves(signal);
    } catch (error) {
      if (!(error instanceof TandemError)) throw error;
      common.logger.warn({ error }, 'the long windows of earlier rules do not expire');
    }
  });
  const { reload, hasAlertsApi, ...alerting } = createNotifier(options, log, rules, () => reception.isFull);
  const { notifier } = alerting;
  const gone = hasAlertsApi ? async () => (await import('@tandem/alerts')).gone() : undefined;
  const report = async (): Promise<readonly GroupReport[]> => [
    ...(await rollup.report()),
    ...(sets?.broken.map(brokenSetReport) ?? []),
  ];
  const api = new RulesApi({ ...alerting, instance, instances, gone, report });
  const moving = untilCurrent(options, () => rollup.hasStarted && log.isSettled);
  return {
    rules,
    components: [rulesGate, notifier, rollup, files, ...(sets === undefined ? [] : [behindGate(sets)])],
    routes: api.routes,
    readiness: {
      rollup: async () =>
        moving() ??
        (await rollup.readiness()) ??
        (notifier.isLoaded ? undefined : 'the alerts of rules are being read'),
    },
    onReloaded: reload,
    packedRules: rulePacker(() => api.reported(), Date.now),
    rulesLookbackMs: () => longestLookbackOf(rules.groups),
    readRules: async (changed) => {
      // The log's settings cannot be reloaded, so only the rollup section, the targets and the tenants' labels are replaced.
      const next = {
        ...config,
        rollup: changed.rollup,
        forward: changed.forward,
        dedup: { ...config.dedup, overrides: changed.dedup.overrides },
      };
      const reloaded = planNewRules(next, logger);
      const isFirstLong = hasLongWindows(reloaded.rules.groups) && !hasLongWindows(rules.groups);
      const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
      const others = isFirstLong || awaitsLongWindows ? await fallbackRules(next, reloaded, logger, signal) : undefined;
      // The reload does not wait for that, and does not fail if the log is away.
      if (hasSavedLeaves(reloaded.rules.groups) && !maySave) allowSaves(signal).catch(warnUnsaved);
      return () => {
        lastGood?.accept(reloaded.version, logger);
        return files.reload(others ?? reloaded);
      };
    },
  };
}

/** Returns the rules to start with. Only the log can tell whether those with long windows are usable. */
async function startingRules(
  { config, logger, files }: ServiceOptions,
  initial: PlannedVersion,
  signal: AbortSignal,
): Promise<PlannedVersion> {
  const checked = async (planned: PlannedVersion): Promise<PlannedVersion> => {
    const needsWindows = mayBringLongWindows(config.rollup) || hasLongWindows(planned.rules.groups);
    return (needsWindows ? await fallbackRules(config, planned, logger, signal) : undefined) ?? planned;
  };
  try {
    const planned = await checked(initial);
    if (files?.rules.refusal === undefined) files?.rules.accept(planned.version, logger);
    return planned;
  } catch (error) {
    if (!(error instanceof TandemError) || files === undefined) throw error;
    const earlier = await checked(
      files.rules.fallBack(error, initial.version.seen, (version) => planRules(config, logger, version)),
    );
    logRefusal(files.rules, logger);
    return earlier;
  }
}

/**
 * Checks the topics of long windows. If they are unusable and `rollup.unsupported` is `skip`, it returns the rules
 * that can do without them.
 *
 * @throws {TandemError} if they are unusable, and rules must not be skipped
 */
async function fallbackRules(
  config: TandemConfig,
  { version }: PlannedVersion,
  logger: Logger,
  signal: AbortSignal,
): Promise<PlannedVersion | undefined> {
  try {
    await requireWindowTopics(config, signal);
    return undefined;
  } catch (error) {
    if (!(error instanceof TandemError) || version.keys.unsupported !== 'skip') throw error;
    return planRules(config, logger, version, error.message);
  }
}
