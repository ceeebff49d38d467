import type { Expression } from '@tandem/promql/syntax';

import type { PlannedRule } from '../plan/planned-group.ts';
import type { VectorProgram } from '../plan/program.ts';
import type { RuleReads } from '../plan/rule-reads.ts';

/** What the windows of new and edited rules still lack at an evaluation. */
export interface Sureness {
  /** Returns the evaluation (Unix ms) from which no result of a part of a rule depends on samples that it lacks. */
  readonly sureFrom: (rule: RuleReads, expression: Expression) => number;
  /** Whether an edited rule may lack results because its past is still being read. */
  readonly isFilling: (rule: RuleReads) => boolean;
}

/**
 * Returns a function that gives the evaluation from which a result is certain, by its label key.
 *
 * @param resultsOf evaluates a branch of the rule
 */
export function sureTimesOf(
  { reads, branches = [] }: PlannedRule,
  sureFrom: Sureness['sureFrom'] | undefined,
  resultsOf: (program: VectorProgram) => ReadonlyMap<string, unknown>,
): (key: string) => number {
  if (reads === undefined || sureFrom === undefined) return () => -Infinity;
  let latestMs: number | undefined;
  let earlier: readonly { readonly sureMs: number; readonly results: ReadonlyMap<string, unknown> }[] | undefined;
  return (key) => {
    const wholeMs = (latestMs ??= sureFrom(reads, reads.expression));
    earlier ??= branches.flatMap(({ expression, program }) => {
      const sureMs = sureFrom(reads, expression);
      return sureMs < wholeMs ? [{ sureMs, results: resultsOf(program) }] : [];
    });
    return Math.min(wholeMs, ...earlier.flatMap(({ sureMs, results }) => (results.has(key) ? [sureMs] : [])));
  };
}
