import type { Label } from '@tandem/prometheus/series';
import type { Call, Expression } from '@tandem/promql/syntax';

import type { VectorProgram } from './program.ts';

export const ALERTS = 'ALERTS';
export const ALERTS_FOR_STATE = 'ALERTS_FOR_STATE';
export const ALERT_NAME = 'alertname';
export const ALERT_STATE = 'alertstate';

/** What an alerting rule has beyond a recording rule. It is planned as a rule that records `ALERTS`. */
export interface Alerting {
  readonly name: string;
  /** Identifies the rule in its group. A reload keeps the alerts of a rule whose key stays. */
  readonly key: string;
  readonly forMs: number;
  readonly keepFiringForMs: number;
  /** The templates, sorted by name. */
  readonly labels: readonly Label[];
  readonly annotations: readonly Label[];
  /** The queries of its templates. Each is planned as a hidden rule just before this one, and records nothing. */
  readonly queries: readonly TemplateQuery[];
  /** Why other queries of its templates cannot be planned. */
  readonly queryProblems: readonly string[];
}

/** A query of a template. Where the template computes a matcher, it selects more series and narrows them later. */
export interface TemplateQuery {
  readonly record: '';
  readonly labels: readonly [];
  readonly text: string;
  readonly line: number;
  readonly expression: Expression;
  /** The expression as it was parsed, with a stand-in for each computed value. */
  readonly pattern: Expression;
}

export function isTemplateQuery(rule: object): rule is TemplateQuery {
  return 'pattern' in rule;
}

/** A function that no rule can name. Its arguments are a vector and the position of its selector in the pattern. */
export const NARROW = 'narrow a template query';

/** Compiles a call of {@link NARROW}. */
export function narrowed(
  { args: [body, position] }: Call,
  compile: (vector: Expression) => VectorProgram,
): VectorProgram {
  const vector = body && compile(body);
  const selector = position?.kind === 'number' ? position.value : 0;
  return (inputs) => (vector && inputs.narrow?.(selector, () => vector(inputs))) ?? [];
}
