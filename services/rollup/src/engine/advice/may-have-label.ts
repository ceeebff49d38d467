import {
  type Aggregation,
  type BinaryOperation,
  type Call,
  type Expression,
  isSetOperator,
  type Selector,
  typeOf,
} from '@tandem/prometheus/promql';

/** Whether the recorded series that a selector reads may have the label, or `undefined` if no rule records them. */
export type LabelOfMetric = (selector: Selector) => boolean | undefined;

/** Functions that do not pass on the labels of their input series. */
const WITHOUT_LABELS: ReadonlySet<string> = new Set(['absent', 'absent_over_time', 'scalar', 'vector']);
/** Aggregations that return some of their input series unchanged. */
const PICKING: ReadonlySet<string> = new Set(['topk', 'bottomk', 'limitk', 'limit_ratio']);

/** Whether the results of an expression may have a label. */
export function mayHaveLabel(expression: Expression, label: string, ofMetric: LabelOfMetric): boolean {
  const ask = (part: Expression): boolean => mayHaveLabel(part, label, ofMetric);
  if (expression.kind === 'selector') return !isWithout(expression, label) && (ofMetric(expression) ?? true);
  if (expression.kind === 'aggregation') return isKept(expression, label) && ask(expression.body);
  if (expression.kind === 'call') return ofCall(expression, label, ask);
  if (expression.kind === 'binary') return ofBinary(expression, label, ask);
  return 'body' in expression && ask(expression.body);
}

function isWithout({ matchers }: Selector, label: string): boolean {
  return matchers.some(({ name, type, value }) => name === label && type === '=' && value === '');
}

function isKept({ operator, grouping }: Aggregation, label: string): boolean {
  return PICKING.has(operator) || grouping.labels.includes(label) === (grouping.mode === 'by');
}

function ofCall({ name, args }: Call, label: string, ask: (part: Expression) => boolean): boolean {
  if (WITHOUT_LABELS.has(name)) return false;
  const [, target, replacement] = args;
  if (name.startsWith('label_') && target?.kind === 'string' && target.value === label) {
    return !(replacement?.kind === 'string' && replacement.value === '');
  }
  return args.some(ask);
}

function ofBinary(operation: BinaryOperation, label: string, ask: (part: Expression) => boolean): boolean {
  const { operator, left, right } = operation;
  const hasScalar = [left, right].some((side) => typeOf(side) === 'scalar');
  if (operator === 'or' || hasScalar) return ask(left) || ask(right);
  return isSetOperator(operator) ? ask(left) : ofMatched(operation, label, ask);
}

function ofMatched(
  { left, right, matching = { mode: 'ignoring', labels: [] } }: BinaryOperation,
  label: string,
  ask: (part: Expression) => boolean,
): boolean {
  const { mode, labels, group } = matching;
  if (group === undefined) return labels.includes(label) === (mode === 'on') && ask(left);
  const [many, one] = group.many === 'left' ? [left, right] : [right, left];
  return ask(group.include.includes(label) ? one : many);
}
