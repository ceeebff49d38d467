import { resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import type { Answer, Host } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { withInterruption } from '@tandem/admin/terminal/interruption';
import { ProgressDisplay } from '@tandem/admin/terminal/progress';
import { formatTime } from '@tandem/admin/text/times';
import { counted } from '@tandem/admin/text/words';
import type { RollupConfig } from '@tandem/rollup/setup';
import { aggregatedAs, readAggregations, readRuleGroups, SetPlanner } from '@tandem/rule-sources';
import type { RuleGroup } from '@tandem/rules/planning';
import { formatSize } from '@tandem/runtime/config';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { createLogger, NO_LOGGER } from '@tandem/runtime/telemetry';

import { backtestRules, backtestSettings } from '../trials/backtest.ts';
import { backtestJson, backtestText } from './backtest-report.ts';
import type { BACKTEST } from './parameters.ts';
import { setsFor } from './stored-sets.ts';

/** A short run shows no progress. */
const QUIET_MS = 1000;

/** Runs `tandem rules backtest`. It fails if nothing could be evaluated, a rule cannot run, or it stopped early. */
export function backtest(args: Arguments<typeof BACKTEST>, host: Host<RollupConfig>): Promise<Answer> {
  const { files, fromMs, listed, maxBytes, nowMs } = args;
  const toMs = Math.min(nowMs, args.toMs);
  if (fromMs >= toMs) {
    throw CommandExit.usage(`--from: expected a time before --to and before now, got ${formatTime(fromMs)}`);
  }
  return withInterruption((interrupted) =>
    host.withLog(async ({ log, config }) => {
      const tenant = args.tenant ?? config.ingest.default_tenant;
      const sets = await setsFor(tenant, { log, config }, interrupted);
      const running = [...readRuleGroups(config, NO_LOGGER), ...new SetPlanner(config).groupsOf(sets)];
      const tried = groupsIn(files, config, args.perCluster).map((group) => likeRunning(group, running));
      const tooLarge = new AbortController();
      const display = new ProgressDisplay(process.stderr, () => performance.now());
      const outcome = await backtestRules(log, backtestSettings(config), {
        tried,
        running,
        tenant,
        fromMs,
        toMs,
        nowMs,
        listed,
        isAggregated: aggregatedAs(readAggregations(config, NO_LOGGER).names),
        signal: AbortSignal.any([interrupted, tooLarge.signal]),
        onProgress: (done, samples) => {
          if (Date.now() > nowMs + QUIET_MS) display.update({ done, total: 1 }, `${counted(samples, 'sample')} read`);
          if (process.memoryUsage.rss() > maxBytes) tooLarge.abort();
        },
      }).finally(() => display.clear());
      const stopped = tooLarge.signal.aborted
        ? `stopped at --max-memory (${formatSize(maxBytes)}): raise it, or try fewer rules, narrower selectors or shorter windows`
        : 'interrupted';
      const warnings = [...outcome.warnings, ...(outcome.isFinished ? [] : [stopped])];
      const hasRun = outcome.range !== undefined && outcome.rules.every(({ refusal }) => refusal === undefined);
      return {
        result: backtestJson({ ...outcome, warnings }, tenant),
        text: backtestText(outcome, tenant),
        notes: warnings.map((warning) => `warning: ${warning}`),
        exitCode: hasRun && outcome.isFinished ? EXIT_CODES.clean : EXIT_CODES.failed,
      };
    }),
  );
}

/** A group runs for each cluster if a running one with its name does, because the file may be an edited copy. */
function likeRunning(group: RuleGroup, running: readonly RuleGroup[]): RuleGroup {
  const perCluster = running.find((other) => other.perCluster && other.name === group.name)?.perCluster;
  return { ...group, ...(perCluster && { perCluster }) };
}

/** Alerting rules are tried even while `rollup.alerting.enabled` is off. @throws {CommandExit} 2 if a file is invalid */
function groupsIn(files: readonly string[], config: RollupConfig, isPerCluster: boolean): readonly RuleGroup[] {
  const alerting = { ...config.rollup.alerting, enabled: true };
  const paths = files.map((file) => resolve(file));
  const rollup = {
    ...config.rollup,
    alerting,
    rule_files: paths,
    per_cluster: { files: isPerCluster ? paths : [], groups: [] },
  };
  const groups = readRuleGroups({ ...config, rollup }, createLogger({ level: 'warn', format: config.log.format }));
  if (groups.some(({ rules }) => rules.length > 0)) return groups;
  throw CommandExit.usage(`there are no rules in ${files.join(', ')}`);
}
