import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { fingerprintOf } from '@tandem/prometheus/series';
import { readRuleFile } from '@tandem/rules/files';
import type { RecordingRule } from '@tandem/rules/planning';
import { Random, runPromtoolOn, tempDir, testSeed } from '@tandem/testing';

import { type Trial, tryRule } from './trial.ts';
import { verdictOf } from './verdict.ts';

const RULES_PER_RUN = 100;

interface FoundRule {
  /** `file:line name`. */
  readonly place: string;
  readonly rule: RecordingRule;
}

/**
 * Evaluates each distinct alerting rule in a folder over random series, and lets `promtool test rules` judge the
 * results. Returns whether none differs.
 *
 * @param match only rules whose place or name contains this text are tried
 */
export async function compareAlertingRules(
  folder: string,
  match: string,
  report: (line: string) => void,
): Promise<boolean> {
  const counts = new Map<string, number>();
  const count = (what: string): void => void counts.set(what, (counts.get(what) ?? 0) + 1);
  const rules = findRules(folder, count).filter(({ place }) => place.includes(match));
  for (let from = 0; from < rules.length; from += RULES_PER_RUN) {
    const trials = rules.slice(from, from + RULES_PER_RUN).flatMap(({ place, rule }) => {
      // Each rule's place in its file seeds its random series, so it gets the same ones with or without --match.
      const trial = tryRule(rule, new Random(testSeed() + fingerprintOf([{ name: 'rule', value: place }]).low));
      if (typeof trial !== 'string') return [{ place, ...trial }];
      report(`${place}: refused: ${trial}`);
      count('rules refused');
      return [];
    });
    const failures = await judge(trials);
    for (const [index, trial] of trials.entries()) {
      const own = failures.get(index) ?? [];
      const verdict = verdictOf(trial, own);
      if (verdict === 'different') report(`${trial.place}: ${own[0] ?? 'it fails only in Tandem'}`);
      count(`rules ${verdict}`);
      if (trial.hasFired && !trial.hasFailed) count(`rules ${verdict}, and firing`);
      if (trial.hasResolved && !trial.hasFailed) count(`rules ${verdict}, and resolving`);
    }
    report(`${Math.min(rules.length, from + RULES_PER_RUN)} of ${rules.length} rules`);
  }
  for (const what of [...counts.keys()].sort()) report(`${what}: ${counts.get(what)}`);
  return rules.length > 0 && !counts.has('rules different');
}

function findRules(folder: string, count: (what: string) => void): readonly FoundRule[] {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /\.(?:ya?ml|rules|json)$/u.test(name),
  );
  const distinct = new Map<string, FoundRule>();
  for (const file of files.sort()) {
    const text = readFileSync(join(folder, file), 'utf8');
    const read = readRuleFile(text, file, { intervalMs: 60_000, queryOffsetMs: 0, withAlerting: true });
    count(read.ok ? 'files read' : 'files rejected');
    for (const rule of read.ok ? read.groups.flatMap(({ rules }) => rules) : []) {
      if (rule.alerting === undefined) continue;
      const { name, forMs, keepFiringForMs, labels, annotations } = rule.alerting;
      const key = JSON.stringify([name, rule.text, forMs, keepFiringForMs, labels, annotations]);
      if (distinct.has(key)) count('repeats left out');
      else distinct.set(key, { place: `${file}:${rule.line} ${name}`, rule });
    }
  }
  return [...distinct.values()];
}

/** Returns promtool's complaints by the position of the trial. */
async function judge(trials: readonly Trial[]): Promise<ReadonlyMap<number, readonly string[]>> {
  const files = trials.flatMap(({ rules, test }, index): [string, string][] => [
    [`${index}.yml`, JSON.stringify(rules)],
    [`${index}.test.yml`, JSON.stringify({ rule_files: [`${index}.yml`], ...test })],
  ]);
  const report = tempDir('junit');
  try {
    const path = join(report.path, 'report.xml');
    await runPromtoolOn(
      Object.fromEntries(files),
      'test',
      `--junit=${path}`,
      'rules',
      ...trials.map((_, index) => `${index}.test.yml`),
    );
    const suites = [...readFileSync(path, 'utf8').matchAll(/<testsuite name="(\d+)\.test\.yml"(.*?)<\/testsuite>/gsu)];
    if (suites.length !== trials.length) throw new Error(`promtool judged ${suites.length} of ${trials.length} rules`);
    return new Map(suites.map(([, index, body = '']) => [Number(index), complaintsIn(body)]));
  } finally {
    await report.remove();
  }
}

function complaintsIn(xml: string): readonly string[] {
  const named = new Map([
    ['lt', '<'],
    ['gt', '>'],
    ['amp', '&'],
  ]);
  return Array.from(xml.matchAll(/<(?:failure|error)>(.*?)<\//gsu), ([, text = '']) =>
    text.replaceAll(/&(#?)(\w+);/gu, (_, hash: string, code: string) =>
      hash === '' ? (named.get(code) ?? '') : String.fromCodePoint(Number(code.replace('x', '0x'))),
    ),
  );
}
