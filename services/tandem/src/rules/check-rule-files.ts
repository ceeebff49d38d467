import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';
import { type Place, placeOf } from '@tandem/prometheus/promql';
import { adviseOnRules, planGroups, type RecordingRule, type Refusal, type RuleGroup } from '@tandem/rollup/engine';
import { type AlertingRule, readRuleFile, type RuleDefaults } from '@tandem/rollup/rule-files';
import { yamlFilesAt } from '../alerts/glob.ts';
import { withPlace } from './check-aggregation-files.ts';

/** A rule of a file, and what Tandem does with it. */
export interface CheckedRule {
  readonly line: number;
  readonly group: string;
  readonly name: string;
  /** `streamed`: computed on the stream. `refused`: it cannot be. `alerting`: left to Prometheus. */
  readonly verdict: 'streamed' | 'refused' | 'alerting';
  /** Why it is refused, and where. */
  readonly refusal?: { readonly reason: string; readonly at: Place };
  /** What is known to go wrong with such rules. */
  readonly warnings: readonly string[];
}

/** A rule file, and what was found in it. */
export interface CheckedRuleFile {
  readonly file: string;
  /** Why Prometheus would not take it: `12:3: …`. There are no rules then. */
  readonly problems: readonly string[];
  /** Warnings about parts of the file that Tandem does not read, each with line and column. */
  readonly warnings: readonly string[];
  /** In the order of the file. */
  readonly rules: readonly CheckedRule[];
}

/** By what rules are judged. */
export interface RuleCheck {
  readonly defaults: RuleDefaults;
  readonly maxWindowMs: number;
}

interface ReadFile {
  readonly file: string;
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  readonly groups: readonly RuleGroup[];
  readonly alerting: readonly AlertingRule[];
}

/** Reads rule files, and plans their rules together, as a service would. Never throws: what cannot be read is a problem. */
export function checkRuleFiles(
  files: readonly string[],
  { defaults, maxWindowMs }: RuleCheck,
): readonly CheckedRuleFile[] {
  const read = files.flatMap(yamlFilesAt).map((file) => readFile(file, defaults));
  const groups = read.flatMap((one) => one.groups);
  const refusals = new Map(planGroups(groups, { maxWindowMs }).refused.map(({ rule, refusal }) => [rule, refusal]));
  const warnings = new Map<RecordingRule, string[]>();
  for (const { rule, text } of adviseOnRules(groups)) warnings.set(rule, [...(warnings.get(rule) ?? []), text]);
  return read.map(({ groups: own, alerting, ...ofFile }) => ({
    ...ofFile,
    rules: [
      ...own.flatMap(({ name, rules }) =>
        rules.map((rule) =>
          checkedRule(rule, name, { refusal: refusals.get(rule), warnings: warnings.get(rule) ?? [] }),
        ),
      ),
      ...alerting.map(({ group, alert, line }) => ({
        line,
        group,
        name: alert,
        verdict: 'alerting' as const,
        warnings: [],
      })),
    ].toSorted((a, b) => a.line - b.line),
  }));
}

function readFile(file: string, defaults: RuleDefaults): ReadFile {
  const nothing = { file, warnings: [], groups: [], alerting: [] };
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    return { ...nothing, problems: [describeError(error)] };
  }
  const outcome = readRuleFile(text, file, defaults);
  if (outcome.ok)
    return {
      file,
      problems: [],
      warnings: outcome.warnings.map(withPlace),
      groups: outcome.groups,
      alerting: outcome.alerting,
    };
  return { ...nothing, problems: outcome.problems.map(withPlace) };
}

function checkedRule(
  { line, record, text }: RecordingRule,
  group: string,
  { refusal, warnings }: { readonly refusal: Refusal | undefined; readonly warnings: readonly string[] },
): CheckedRule {
  const known = { line, group, name: record, warnings };
  if (refusal === undefined) return { ...known, verdict: 'streamed' };
  return { ...known, verdict: 'refused', refusal: { reason: refusal.reason, at: placeOf(text, refusal.span) } };
}
