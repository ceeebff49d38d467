import type { RuleTrial } from '@tandem/console/api/rules';
import type { GroupReport } from '@tandem/rollup';
import type { RuleGroup } from '@tandem/rollup/engine';

import { aggregatedAs } from '../../setup/config/rule-files.ts';
import { ruleGroupsOf } from './reported-groups.ts';
import { checkTogether, type ParsedFile, parseRuleFile, type RuleCheck } from './rules.ts';

/** It consists of plain data, so that it can be sent to another process. */
export interface TrialRequest extends Omit<RuleCheck, 'isAggregated'> {
  readonly text: string;
  readonly running: readonly GroupReport[];
  /** The names that stream aggregations record. */
  readonly aggregated: readonly string[];
}

export type TrialOutcome =
  | { readonly outcome: 'planned'; readonly trial: RuleTrial }
  | { readonly outcome: 'too-costly' }
  | { readonly outcome: 'failed'; readonly error: Error };

const FILE = 'the pasted text';

/** Checks pasted rules as if they were loaded with the running ones. A group replaces a running one with its name. */
export function tryRules({ text, running, aggregated, ...check }: TrialRequest): RuleTrial {
  const pasted = parsePasted(text, check);
  if (pasted.problems.length > 0) return { problems: pasted.problems, warnings: [], rules: [], plannedWith: 0 };
  const remaining = new Map(pasted.groups.map((group) => [group.name, group]));
  const inPlace = ruleGroupsOf(running).map((group) => {
    const replacement = remaining.get(group.name);
    remaining.delete(group.name);
    return replacement ?? group;
  });
  const files = [...inPlace, ...remaining.values()].map(fileOf);
  const checked = checkTogether(files, { ...check, isAggregated: aggregatedAs(aggregated) });
  const others = checked.filter(({ file }) => file !== FILE).flatMap(({ rules }) => rules);
  const broken = others.flatMap(({ name, refusal }) =>
    refusal === undefined ? [] : [`The running rule "${name}" would be refused: ${refusal.reason}`],
  );
  const rules = checked.filter(({ file }) => file === FILE).flatMap((file) => file.rules);
  return {
    problems: [],
    warnings: [...pasted.warnings, ...broken],
    rules: rules.toSorted((a, b) => a.line - b.line),
    plannedWith: others.length,
  };
}

function fileOf(group: RuleGroup): ParsedFile {
  return { file: group.file, problems: [], warnings: [], groups: [group] };
}

/** Parses a rule file, or a part of one. Positions refer to the text as it was pasted. */
function parsePasted(text: string, { defaults }: Pick<RuleCheck, 'defaults'>): ParsedFile {
  const head = missingHead(text);
  if (head.length === 0) return parseRuleFile(text, FILE, defaults);
  const indent = ' '.repeat(8);
  const parsed = parseRuleFile([...head, ...text.split('\n').map((line) => indent + line)].join('\n'), FILE, defaults);
  const lineOf = (line: number): number => Math.max(1, line - head.length);
  const moved = <Item extends { readonly line: number }>(item: Item): Item => ({ ...item, line: lineOf(item.line) });
  const movedText = (message: string): string =>
    message.replace(/^(\d+):(\d+)/u, (_, line: string, column: string) => {
      return `${lineOf(Number(line))}:${Math.max(1, Number(column) - indent.length)}`;
    });
  return {
    file: FILE,
    problems: parsed.problems.map(movedText),
    warnings: parsed.warnings.map(movedText),
    groups: parsed.groups.map((group) => ({ ...group, rules: group.rules.map(moved) })),
  };
}

/** Returns the lines that make a rule file of a list of groups, a list of rules, one rule or an expression. */
function missingHead(text: string): readonly string[] {
  const first = text.split('\n').find((line) => !/^\s*(?:#.*)?\s*$/u.test(line)) ?? '';
  if (/(?:^|[\s{,])"?groups"?\s*:(?!\w)/u.test(text) || first.startsWith('---')) return [];
  if (/^[\s-]*rules:/mu.test(text)) return first.trim().startsWith('-') ? ['groups:'] : ['groups:', '-'];
  const group = ['groups:', '- name: pasted', '  rules:'];
  if (/^\s*-\s+\w+:\s/u.test(`${first} `)) return group;
  return /^\s*\w+:\s/u.test(`${first} `)
    ? [...group, '  -']
    : [...group, '  - record: pasted:expression', '    expr: |4-'];
}
