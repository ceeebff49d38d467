import { within } from '@tandem/admin/deadline';
import type { Finding } from '@tandem/api/common';
import type { Store } from '@tandem/api/system';
import { describeError } from '@tandem/runtime/errors';

import { withoutLink, worstFirst } from '../findings/finding.ts';

export interface Check {
  readonly name: string;
  /** A check is `skipped` if there is nothing to look at yet, and `unknown` if there is but it could not look. */
  readonly state: 'ok' | 'warning' | 'failing' | 'unknown' | 'skipped';
  /** What was looked at, or why the check was skipped. */
  readonly summary: string;
  readonly findings: readonly Omit<Finding, 'link'>[];
}

export type Outcome =
  | Pick<Check, 'summary' | 'findings'>
  | { readonly skipped: string }
  | { readonly unknown: Pick<Finding, 'problem' | 'remedy'> };

export type Verdict = 'well' | 'not-well' | 'could-not-look';

/** Warnings do not count. One failure is an answer, whatever else could not be seen. */
export function verdictOf(checks: readonly Check[]): Verdict {
  if (checks.some(({ state }) => state === 'failing')) return 'not-well';
  return checks.some(({ state }) => state === 'unknown') ? 'could-not-look' : 'well';
}

export function checkOf(name: string, outcome: Outcome): Check {
  if ('skipped' in outcome) return { name, state: 'skipped', summary: outcome.skipped, findings: [] };
  if ('unknown' in outcome) {
    const { problem, remedy } = outcome.unknown;
    return { name, state: 'unknown', summary: 'could not look', findings: [{ health: 'warning', problem, remedy }] };
  }
  const findings = worstFirst(outcome.findings).map(withoutLink);
  const [worst] = findings;
  return { name, state: worst?.health ?? 'ok', summary: outcome.summary, findings };
}

export function outcomeOfStore({ title, facts, findings }: Store): Outcome {
  return { summary: [title, ...inWords(facts)].join('; '), findings };
}

export function inWords(facts: Store['facts']): readonly string[] {
  return facts.map(([name, value]) => `${name.toLowerCase()} ${value}`);
}

/** Never rejects. A check that throws or takes too long could not look. */
export async function runCheck(
  name: string,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<Outcome>,
): Promise<Check> {
  try {
    return checkOf(name, await within(timeoutMs, work));
  } catch (error) {
    const problem = `The check did not finish: ${describeError(error)}.`;
    const remedy = 'Fix the other findings first. If a server is only slow, raise --timeout.';
    return checkOf(name, { unknown: { problem, remedy } });
  }
}
