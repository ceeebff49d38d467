import type { RecordReader } from '@tandem/log';
import type { GroupReport } from '@tandem/rollup/status';
import { type ClusterLabels, isFor } from '@tandem/rules/groups';
import type { RuleGroup } from '@tandem/rules/planning';

import { ruleGroupsOf } from '../check/reported-groups.ts';
import type { BacktestLimits, BacktestRequest, BacktestSettings } from './backtest.ts';
import { type RuleRuns, runRules } from './rule-runs.ts';

/** It consists of plain data, so that it can be sent to another process. */
export interface ReplayRequest extends Required<
  Pick<BacktestRequest, 'tenant' | 'fromMs' | 'toMs' | 'nowMs' | 'about' | 'suppliedToMs'>
> {
  readonly running: readonly GroupReport[];
  readonly clusterLabels: ClusterLabels;
  readonly settings: BacktestSettings;
  readonly rules: readonly { readonly file: string; readonly group: string; readonly key: string }[];
}

/** Evaluates the conditions of running alerting rules again. They go without `for`, which would need earlier samples. */
export function replayRules(log: RecordReader, request: ReplayRequest, limits: BacktestLimits): Promise<RuleRuns> {
  const running = ruleGroupsOf(
    request.running.filter((group) => isFor(group, request.tenant)),
    request.clusterLabels,
  );
  const tried = request.rules.flatMap(({ file, group: name, key }, index): RuleGroup | [] => {
    const group = running.find((each) => each.file === file && each.name === name);
    const rule = group?.rules.find(({ alerting }) => alerting?.key === key);
    if (group === undefined || rule?.alerting === undefined) return [];
    const alerting = { ...rule.alerting, forMs: 0, keepFiringForMs: 0 };
    return { ...group, file: 'the replayed rules', name: String(index), rules: [{ ...rule, alerting }] };
  });
  return runRules(log, request.settings, { ...request, ...limits, tried, running });
}
