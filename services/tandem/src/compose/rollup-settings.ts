import { formatDuration } from '@tandem/runtime/config';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { formatProblem, parseExpression } from '@tandem/prometheus/promql';
import { planGroups, type PlannedGroup, reachOf, type RefusedRule, type RuleGroup } from '@tandem/rollup/engine';
import { type RollupRules, type RollupSettings } from '@tandem/rollup';
import { topicName } from '@tandem/log';
import { type Logger } from '@tandem/runtime/telemetry';

import { CommandExit } from '../config/command-exit.ts';
import { type TandemConfig } from '../config/schema.ts';
import { readAggregations, readRuleGroups } from './rollup-files.ts';
import { dedupSettings } from './settings.ts';

/** How long nothing comes of a partition before the clock takes its watermark further, ms. */
const IDLE_AFTER_MS = 10_000;
/** How often that is looked at, ms. */
const LOOK_AROUND_MS = 5000;
/** Evaluations wait for a partition for an hour. */
const PENDING = { waitMs: 3_600_000, most: 5000 };
/** What the log has to keep beyond what rules look back at: clocks and delays, ms. */
const RETENTION_MARGIN_MS = 120_000;

/** What roll-ups work by, but for the rules. */
export function rollupSettings(config: TandemConfig): RollupSettings {
  const { stream, dedup, ingest } = config;
  const topic = (id: 'samples' | 'deduped' | 'partials' | 'rollups'): string =>
    topicName(stream.kafka.topic_prefix, id);
  return {
    topics: {
      samples: topic('samples'),
      deduped: topic('deduped'),
      partials: topic('partials'),
      rollups: topic('rollups'),
    },
    dedupGroup: dedupSettings(config).group,
    watermarkDelayMs: dedup.watermark_delay,
    idleAfterMs: IDLE_AFTER_MS,
    patienceMs: Math.max(IDLE_AFTER_MS, dedup.watermark_patience),
    lookAroundMs: LOOK_AROUND_MS,
    pending: PENDING,
    maxDecodedBytes: ingest.max_decoded_size,
  };
}

/**
 * Reads the rules of all files.
 *
 * @throws {CommandExit} 2, with a line for everything that is wrong with them
 */
export function readRules(config: TandemConfig, logger: Pick<Logger, 'warn'>): RollupRules {
  const { rollup, stream } = config;
  const single = singleSeries(config);
  const aggregations = readAggregations(config);
  const plan = planGroups([...readRuleGroups(config, logger), ...single], {
    maxWindowMs: rollup.max_window,
    isAggregated: aggregations.records,
  });
  const groups = [...plan.groups, ...aggregations.groups];
  refuseShortRetention(groups, stream.samples_retention_time);
  leaveOut([...plan.refused.map(inWords), ...aggregations.refused], rollup.unsupported, logger);
  const isSingle = ({ group }: PlannedGroup): boolean => single.some((one) => one === group);
  return { groups, federatedOnly: new Set(groups.filter(isSingle).map(({ id }) => id)) };
}

/** What cannot be computed is left out, where that is wanted. */
function leaveOut(
  reasons: readonly string[],
  unsupported: TandemConfig['rollup']['unsupported'],
  logger: Pick<Logger, 'warn'>,
): void {
  if (reasons.length > 0 && unsupported === 'refuse') {
    const hint = 'leave these to Prometheus or vmagent, or set rollup.unsupported to skip';
    throw new CommandExit(EXIT_CODES.usage, [...reasons, hint].join('\n'));
  }
  for (const reason of reasons) logger.warn({ reason }, 'a rule is left out: it cannot be computed on the stream');
}

/** Groups for `rollup.federate.match`: each by itself, so that one that selects too many leaves the others alone. */
function singleSeries({ rollup }: TandemConfig): readonly RuleGroup[] {
  return rollup.federate.match.map((text) => {
    const parsed = parseExpression(text);
    if (!parsed.ok)
      throw new CommandExit(EXIT_CODES.usage, `rollup.federate.match: ${formatProblem(text, parsed.problem)}`);
    return {
      name: text,
      file: 'rollup.federate.match',
      intervalMs: rollup.evaluation_interval,
      evaluationOffsetMs: 0,
      queryOffsetMs: rollup.query_offset,
      limit: rollup.federate.match_limit,
      rules: [{ record: '', text, line: 1, expression: parsed.value, labels: [] }],
    };
  });
}

/** After a restart windows are read from the log again: it has to have them. */
function refuseShortRetention(groups: readonly PlannedGroup[], retentionMs: number): void {
  for (const { group, leaves, pastMs } of groups) {
    const neededMs = Math.max(pastMs, reachOf(leaves)) + group.intervalMs + group.queryOffsetMs + RETENTION_MARGIN_MS;
    if (neededMs <= retentionMs) continue;
    const problem = `stream.samples_retention_time: group "${group.name}" of ${group.file} looks back`;
    throw new CommandExit(
      EXIT_CODES.usage,
      `${problem} ${formatDuration(neededMs)}, the log keeps ${formatDuration(retentionMs)}`,
    );
  }
}

function inWords({ group, rule, refusal }: RefusedRule): string {
  const { reason, span } = refusal;
  const where = formatProblem(rule.text, { message: reason, span }).replace(' parse error:', '');
  return `${group.file}: group "${group.name}", rule "${rule.record}", ${where}`;
}
