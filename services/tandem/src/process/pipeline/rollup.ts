import { embeddedDriverOf } from '@tandem/admin/log/embedded';
import { type RepartitionedLog, topicName } from '@tandem/log';
import { createFederation, hasLongWindows } from '@tandem/rollup';
import {
  federationSettings,
  rollupSettings,
  ruleConfigOf,
  rulePacker,
  RulesApi,
  storeSourceOf,
} from '@tandem/rollup/setup';
import { brokenSetReport, type GroupReport } from '@tandem/rollup/status';
import { hasRuleSets, longestLookbackOf, mayBringLongWindows, readRules, RuleSets } from '@tandem/rule-sources';
import { TandemError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { WindowsRoom } from '../../setup/log/space.ts';
import { behindGate, logGate } from '../../setup/log/stream-gate.ts';
import { hasStoredWindows, requireWindowTopics } from '../../setup/log/window-topics.ts';
import { RollupThread } from '../rollup-thread/rollup-thread.ts';
import { createNotifier } from './notifier.ts';
import type { Reception } from './reception.ts';
import { type PlannedRules, RunningRules } from './running-rules.ts';
import type { BuiltServices, ServiceOptions } from './service-parts.ts';

/** Reads wait out an outage, but a reload has to be answered. */
const CHECK_TIMEOUT_MS = 60_000;

/** Builds the rollup service, its notifier and its routes. @throws {CommandExit} 2 if a rule file is invalid */
export function createRollupParts(
  options: ServiceOptions,
  log: RepartitionedLog,
  reception: Reception,
): Partial<BuiltServices> {
  const { config, logger, metrics, instance, instances } = options;
  const settings = rollupSettings(config);
  const initial = planRules(config, logger);
  const prefix = config.stream.kafka.topic_prefix;
  const common = { log, logger: logger.child({ component: 'rollup' }), metrics, now: Date.now };
  const room = new WindowsRoom(prefix);
  const rollup = new RollupThread({
    ...common,
    groupPrefix: prefix,
    settings,
    layout: () => ({ version: log.layoutVersion, spread: config.stream.spread }),
    isReceiving: () => reception.isOpen(),
    areWindowsOverfull: () => {
      const usage = embeddedDriverOf(log)?.usage();
      return Promise.resolve(usage !== undefined && room.isExceeded(usage));
    },
  });
  const running = new RunningRules(initial, rollup, common.logger);
  const rules = running.active;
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
  const federation = createFederation({ ...common, rules, settings: federationSettings(config) });
  const rulesGate = logGate('long windows', common.logger, async (signal) => {
    const needsWindows = awaitsLongWindows || hasLongWindows(initial.rules.groups);
    const others = needsWindows ? await fallbackRules(config, logger, signal) : undefined;
    const planned = others ?? initial;
    if (planned !== initial || sets !== undefined) running.reset(planned, await sets?.load(signal));
    if (others !== undefined) return;
    try {
      if (hasLongWindows(rules.groups) || (await hasStoredWindows(config, log, signal))) await rollup.loadParts(signal);
    } catch (error) {
      if (!(error instanceof TandemError)) throw error;
      common.logger.warn({ error }, 'the long windows of earlier rules do not expire');
    }
  });
  const { reload, hasAlertsApi, ...alerting } = createNotifier(options, log, rules);
  const { notifier } = alerting;
  const gone = hasAlertsApi ? async () => (await import('@tandem/alerts')).gone() : undefined;
  const report = async (): Promise<readonly GroupReport[]> => [
    ...(await rollup.report()),
    ...(sets?.broken.map(brokenSetReport) ?? []),
  ];
  const api = new RulesApi({ ...alerting, instance, instances, gone, report });
  return {
    components: [rulesGate, notifier, rollup, federation, ...(sets === undefined ? [] : [behindGate(sets)])],
    routes: [federation.route, ...api.routes],
    readiness: {
      rollup: async () =>
        (await rollup.readiness()) ?? (notifier.isLoaded ? undefined : 'the alerts of rules are being read'),
      federation: federation.readiness,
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
      const reloaded = planRules(next, logger);
      const isFirstLong = hasLongWindows(reloaded.rules.groups) && !hasLongWindows(rules.groups);
      const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
      const others = isFirstLong || awaitsLongWindows ? await fallbackRules(next, logger, signal) : undefined;
      return () => running.reload(others ?? reloaded);
    },
  };
}

function planRules(whole: TandemConfig, logger: Logger, longWindowProblem?: string): PlannedRules {
  const config = ruleConfigOf(whole);
  const store = storeSourceOf(whole);
  const { cluster_label, replica_label, extra_replica_labels, overrides } = whole.dedup;
  const labels = { cluster_label, replica_label, extra_replica_labels, overrides };
  const source = { config, longWindowProblem, store: store && { ...store, labels } };
  return { rules: readRules(config, logger, longWindowProblem), source };
}

/**
 * Checks the topics of long windows. If they are unusable and `rollup.unsupported` is `skip`, it returns the rules
 * that can do without them.
 *
 * @throws {TandemError} if they are unusable, and rules must not be skipped
 */
async function fallbackRules(
  config: TandemConfig,
  logger: Logger,
  signal: AbortSignal,
): Promise<PlannedRules | undefined> {
  try {
    await requireWindowTopics(config, signal);
    return undefined;
  } catch (error) {
    if (!(error instanceof TandemError) || config.rollup.unsupported !== 'skip') throw error;
    return planRules(config, logger, error.message);
  }
}
