import {
  Decoding,
  DecodingAborted,
  FAILED,
  isNull,
  type Problem,
  readDocument,
  withOddCharacters,
  type YamlNode,
} from '@tandem/go/yaml';
import { labelsOf, TYPE_AND_UNIT } from '@tandem/promql';
import { type Expression, formatProblem, parseExpression } from '@tandem/promql/syntax';

import { alertingRuleOf } from '../alerts/alerting-rule.ts';
import type { RecordingRule, Refusal, RuleGroup } from '../plan/rule.ts';
import { checkGroup, checkRule, checkTemplates, refuserOf } from './check-rules.ts';
import { checkOtherKeys } from './other-rulers.ts';
import { type GroupNode, ruleFile, type RuleFileNode, type RuleNode } from './schema.ts';

/** The defaults for groups that do not set their own. */
export interface RuleDefaults {
  readonly intervalMs: number;
  readonly queryOffsetMs: number;
  /** Whether alerting rules are among the groups' rules. Otherwise they are passed over, and only counted. */
  readonly withAlerting?: boolean;
  /**
   * Whether a rule whose expression or templates cannot be parsed is left for the planner to refuse. It may be written
   * for a newer Prometheus. Otherwise it is a problem of the file.
   */
  readonly keepsUnparsed?: boolean;
}

/** A file's groups with their rules, or all its problems in file order. */
export type RuleFileOutcome =
  | {
      readonly ok: true;
      readonly groups: readonly RuleGroup[];
      readonly warnings: readonly Problem[];
    }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/**
 * Reads a Prometheus 3.17 rule file or a PrometheusRule resource, and validates it as Prometheus does.
 *
 * @param file the file name, which becomes part of each group's identity
 */
export function readRuleFile(text: string, file: string, defaults: RuleDefaults): RuleFileOutcome {
  return withOddCharacters(text, readText(text, file, defaults));
}

function readText(text: string, file: string, defaults: RuleDefaults): RuleFileOutcome {
  const document = readDocument(text);
  if (!document.ok) return { ok: false, problems: [document.problem] };
  const { root, warnings = [] } = document;
  if (root === undefined || isNull(root)) return { ok: true, groups: [], warnings };
  const decoding = new Decoding();
  decoding.warnings.push(...warnings);
  try {
    const value = decoding.read(ruleFile, extractSpec(root) ?? root, ruleFile.zero());
    if (value !== FAILED) {
      checkOtherKeys(value, decoding);
      return readGroups(value, file, defaults, decoding);
    }
  } catch (error) {
    if (!(error instanceof DecodingAborted)) throw error;
    decoding.fail(error.at, error.message);
  }
  return { ok: false, problems: decoding.problems };
}

/** Returns the `spec` of a PrometheusRule resource. */
function extractSpec(root: YamlNode): YamlNode | undefined {
  if (root.kind !== 'map') return undefined;
  const [kind, spec] = ['kind', 'spec'].map((name) => root.entries.find(({ key }) => isText(key, name))?.value);
  return isText(kind, 'PrometheusRule') && spec?.kind === 'map' ? spec : undefined;
}

function isText(node: YamlNode | undefined, text: string): boolean {
  return node?.kind === 'scalar' && node.text === text;
}

function readGroups(
  { groups: nodes }: RuleFileNode,
  file: string,
  defaults: RuleDefaults,
  decoding: Decoding,
): RuleFileOutcome {
  const names = new Set<string>();
  const groups = nodes.map((node): RuleGroup => {
    checkGroup(node, names, refuserOf(node, decoding));
    const keys = defaults.withAlerting === true ? new Set<string>() : undefined;
    const passedOver = keys === undefined ? node.rules.filter(({ alert }) => alert !== '').length : 0;
    return {
      name: node.name,
      file,
      // Prometheus treats 0 as unset.
      intervalMs: node.interval === 0 ? defaults.intervalMs : (node.interval ?? defaults.intervalMs),
      evaluationOffsetMs: 0,
      queryOffsetMs: node.query_offset ?? node.evaluation_delay ?? node.eval_delay ?? defaults.queryOffsetMs,
      limit: node.limit,
      ...(passedOver > 0 && { passedOver }),
      rules: node.rules.flatMap((rule, index) => readRule(rule, node, index + 1, decoding, { ...defaults, keys })),
    };
  });
  const { problems } = decoding;
  if (problems.length > 0) return { ok: false, problems };
  return { ok: true, groups, warnings: decoding.warnings };
}

interface RuleOptions extends Pick<RuleDefaults, 'keepsUnparsed'> {
  /** Those of the group's alerting rules so far. Without them, an alerting rule is only validated. */
  readonly keys: Set<string> | undefined;
}

const PLACEHOLDER: Expression = { kind: 'number', span: { from: 0, to: 0 }, value: NaN };

function readRule(
  node: RuleNode,
  group: GroupNode,
  number: number,
  decoding: Decoding,
  { keys, keepsUnparsed = false }: RuleOptions,
): readonly RecordingRule[] {
  const { record, alert, expr: text, for: forMs = 0, keep_firing_for: keepFiringForMs = 0 } = node;
  const name = JSON.stringify(alert || record);
  const refuse = refuserOf(node, decoding, `group ${JSON.stringify(group.name)}, rule ${number}, ${name}: `);
  checkRule(node, refuse);
  let unparsed: Refusal | undefined;
  const refuseUnparsed: typeof refuse = (reason, key) => {
    if (keepsUnparsed) unparsed ??= { reason, span: PLACEHOLDER.span };
    else refuse(reason, key);
  };
  if (alert !== '') checkTemplates(node, refuseUnparsed);
  if (text === '') return [];
  const parsed = parseExpression(text);
  if (!parsed.ok) refuseUnparsed(`could not parse expression: ${formatProblem(text, parsed.problem)}`, 'expr');
  // A file with a problem yields no rules, and its templates may not parse.
  if (decoding.problems.length > 0) return [];
  const labels = labelsOf(new Map([...group.labels, ...node.labels])).filter(
    ({ name }) => !TYPE_AND_UNIT.includes(name),
  );
  const rule = { text, expression: parsed.ok ? parsed.value : PLACEHOLDER, labels, line: lineOf(node, decoding) };
  if (record !== '') return [{ record, ...rule, ...(unparsed && { unparsed }) }];
  if (keys === undefined) return [];
  const alerting = { ...rule, alert, forMs, keepFiringForMs, annotations: labelsOf(node.annotations) };
  if (unparsed === undefined) return [alertingRuleOf(alerting, keys)];
  return [{ ...alertingRuleOf({ ...alerting, labels: [], annotations: [] }, new Set()), unparsed }];
}

function lineOf(node: RuleNode, decoding: Decoding): number {
  return decoding.positionOf(node, 'expr').line;
}
