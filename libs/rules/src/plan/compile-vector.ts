import type { Label } from '@tandem/prometheus/series';
import {
  type Element,
  except,
  groupingFilter,
  intersect,
  type LabelFilter,
  labelsOf,
  NO_LABELS,
  sortedByName,
  type Value,
  WITHOUT_METADATA,
  WITHOUT_NAME,
} from '@tandem/promql';
import {
  type Aggregation,
  type BinaryOperation,
  type Call,
  type Expression,
  metricOf,
  typeOf,
} from '@tandem/promql/syntax';
import {
  aggregate,
  applyOperator,
  bucketFunctionOf,
  changesMetric,
  combineVectors,
  countValues,
  DATE_FUNCTIONS,
  joinedValue,
  type LabelValue,
  mapperOf,
  relabel,
  replacedValue,
  scalarOperationOf,
  withoutMetadata,
} from '@tandem/promql/vector';
import { LATE_PARAMETERS } from '@tandem/promql/window';

import { NARROW, narrowed } from './alerting.ts';
import { compileLeaf } from './compile-leaf.ts';
import { inlineRules } from './inline-rules.ts';
import type { Inputs, VectorProgram } from './program.ts';
import { isSubqueryMetric } from './rule.ts';
import { LEAVE_TO_PROMETHEUS, refuse, type Scope } from './scope.ts';
import { compileConstant } from './series-program.ts';

const BARE_RANGE = 'a range must be the argument of a range function, such as last_over_time()';

type ScalarProgram = (inputs: Inputs) => number;

/**
 * Compiles the expression of a rule. A number is recorded as a series without labels.
 *
 * @throws {PlanRefusal} if the expression cannot be computed on the stream
 */
export function compileResult(expression: Expression, scope: Scope): VectorProgram {
  return typeOf(expression) === 'scalar' ? numberAsVector(expression, scope) : compileVector(expression, scope);
}

/** Per-series subexpressions become leaves, and the rest is computed from their merged results. */
function compileVector(expression: Expression, scope: Scope): VectorProgram {
  const leaf = compileLeaf(expression, scope);
  if (leaf !== undefined) return leaf;
  const { kind } = expression;
  if (kind === 'selector') return inlineRules(expression, scope, compileResult) ?? refuse(BARE_RANGE, expression);
  if (kind === 'aggregation') return compileAggregation(expression, scope);
  if (kind === 'call') return compileCall(expression, scope);
  if (kind === 'binary') return compileBinary(expression, scope);
  if (kind === 'negation') return compileMapped(expression.body, scope, { map: negate, dropsName: true });
  return refuse(`a ${kind} cannot be recorded: give the rule a number or an instant vector`, expression);
}

function compileAggregation({ operator, grouping, parameter, body }: Aggregation, scope: Scope): VectorProgram {
  const groups = groupingFilter(grouping);
  if (parameter?.kind === 'string') {
    // `count_values` sets a label that its input does not have.
    const partitionBy = intersect(spreadOf(grouping), except(scope.partitionBy, [parameter.value]));
    const counted = compileVector(body, { ...scope, partitionBy });
    return (inputs) => countValues(counted(inputs), parameter.value, groups);
  }
  const isOnPrimary = parameter !== undefined && compileConstant(parameter) === undefined;
  const elements = compileVector(body, {
    ...scope,
    partitionBy: isOnPrimary ? NO_LABELS : intersect(spreadOf(grouping), scope.partitionBy),
  });
  const number = parameter === undefined ? () => 0 : compileScalar(parameter, scope);
  return (inputs) =>
    isOnPrimary && !inputs.isPrimary
      ? []
      : aggregate(elements(inputs), { operator, by: groups, parameter: number(inputs) });
}

/** Returns what a grouping allows a partitioning. That is part of the ids of leaves, and never counts type and unit. */
function spreadOf(grouping: LabelFilter): LabelFilter {
  return grouping.mode === 'by' ? grouping : intersect(grouping, WITHOUT_NAME);
}

/** Functions that do more than map each value. */
const COMPILERS: ReadonlyMap<string, (call: Call, scope: Scope) => VectorProgram> = new Map([
  ['vector', compileConstantVector],
  ['label_replace', compileLabelReplace],
  ['label_join', compileLabelJoin],
  ['absent', compileAbsent],
  ['absent_over_time', compileAbsent],
  [NARROW, (call, scope) => narrowed(call, (vector) => compileVector(vector, scope))],
]);

function compileCall(call: Call, scope: Scope): VectorProgram {
  const { name, args } = call;
  const compile = COMPILERS.get(name);
  if (compile !== undefined) return compile(call, scope);
  const vectorAt = args.findIndex((argument) => typeOf(argument) === 'vector');
  const body = args[vectorAt];
  if (body === undefined) return args.length === 0 ? compileDate(call, scope) : compileLateParameter(call, scope);
  const mapping = MAPPINGS.get(name);
  if (mapping !== undefined) return compileMapped(body, scope, mapping);
  const numbers = args.filter((_, index) => index !== vectorAt);
  const bucketFunction = bucketFunctionOf(name);
  const map = mapperOf(name);
  if (bucketFunction === undefined && map === undefined) return refuseCall(call);
  const needsAll = numbers.some((number) => compileConstant(number) === undefined);
  const innerScope = {
    ...scope,
    partitionBy: needsAll ? NO_LABELS : except(scope.partitionBy, bucketFunction ? ['le'] : []),
  };
  const elements = compileVector(body, { ...innerScope, partitionBy: intersect(innerScope.partitionBy, WITHOUT_NAME) });
  const parameters = numbers.map((number) => compileScalar(number, innerScope));
  return (inputs) => {
    const values = parameters.map((parameter) => parameter(inputs));
    if (bucketFunction !== undefined) return bucketFunction(elements(inputs), values);
    return mapElements(elements(inputs), (value) => map?.(value, values), true);
  };
}

function refuseCall({ name, span }: Call): never {
  return refuse(`${name}() is not computed on the stream: ${LEAVE_TO_PROMETHEUS}`, { span });
}

/** Compiles a range function whose parameter depends on series, such as `predict_linear(x[1h], scalar(y))`. */
function compileLateParameter(call: Call, scope: Scope): VectorProgram {
  const [range, number] = ['matrix', 'scalar'].map((type) => call.args.find((argument) => typeOf(argument) === type));
  const finish = LATE_PARAMETERS.get(call.name)?.finish;
  if (range === undefined || number === undefined || finish === undefined) return refuseCall(call);
  const elements = compileVector({ ...call, args: [range] }, { ...scope, partitionBy: NO_LABELS });
  const scalar = compileScalar(number, scope);
  return (inputs) => {
    const parameter = scalar(inputs);
    return mapElements(elements(inputs), (prepared) => finish(prepared, parameter), false);
  };
}

/** Compiles a date function without an argument, such as `hour()`, which uses the evaluation time. */
function compileDate(call: Call, scope: Scope): VectorProgram {
  const datePart = DATE_FUNCTIONS.get(call.name);
  if (datePart === undefined) return refuseCall(call);
  scope.dependencies.constants.push(scope.partitionBy);
  return ({ isPrimary, timeMs }) => (isPrimary ? [{ labels: [], value: datePart(timeMs / 1000) }] : []);
}

/** Compiles `vector(1)`. */
function compileConstantVector({ args: [number], span }: Call, scope: Scope): VectorProgram {
  return number === undefined ? refuse('vector() needs a number', { span }) : numberAsVector(number, scope);
}

/** Yields one element, in the primary partition. */
function numberAsVector(number: Expression, scope: Scope): VectorProgram {
  const value = compileScalar(number, scope);
  scope.dependencies.constants.push(scope.partitionBy);
  return (inputs) => (inputs.isPrimary ? [{ labels: [], value: value(inputs) }] : []);
}

/** Compiles a scalar. Unless it is constant, its value is known in only one merge partition. */
function compileScalar(expression: Expression, scope: Scope): ScalarProgram {
  const constant = compileConstant(expression);
  if (constant !== undefined) return ({ timeMs }) => constant(timeMs);
  if (expression.kind === 'call' && expression.name === 'scalar' && expression.args[0] !== undefined) {
    const elements = compileVector(expression.args[0], { ...scope, partitionBy: NO_LABELS });
    return (inputs) => {
      const [first, second] = elements(inputs).filter(({ value }) => typeof value === 'number');
      return typeof first?.value === 'number' && second === undefined ? first.value : NaN;
    };
  }
  if (expression.kind === 'negation') {
    const body = compileScalar(expression.body, scope);
    return (inputs) => -body(inputs);
  }
  if (expression.kind !== 'binary')
    return refuse(`this number is not computed on the stream: ${LEAVE_TO_PROMETHEUS}`, expression);
  const calculate = scalarOperationOf(expression.operator);
  const left = compileScalar(expression.left, scope);
  const right = compileScalar(expression.right, scope);
  return (inputs) => calculate(left(inputs), right(inputs));
}

function compileBinary(expression: BinaryOperation, scope: Scope): VectorProgram {
  const { operator, bool, left, right, matching = { mode: 'ignoring', labels: [] } } = expression;
  const leftType = typeOf(left);
  const rightType = typeOf(right);
  if (leftType === 'scalar' || rightType === 'scalar') return compileWithScalar(expression, scope);
  const { mode, labels } = matching;
  const written: LabelFilter = { mode: mode === 'on' ? 'by' : 'without', labels };
  const partitionBy = except(intersect(spreadOf(written), scope.partitionBy), matching.group?.include ?? []);
  const lefts = compileVector(left, { ...scope, partitionBy });
  const rights = compileVector(right, { ...scope, partitionBy });
  const combination = { operator, bool, by: groupingFilter(written), written, group: matching.group };
  return (inputs) => combineVectors(lefts(inputs), rights(inputs), combination);
}

function compileWithScalar({ operator, bool, left, right }: BinaryOperation, scope: Scope): VectorProgram {
  const isLeft = typeOf(left) === 'scalar';
  const [number, vector] = isLeft ? [left, right] : [right, left];
  const innerScope = compileConstant(number) === undefined ? { ...scope, partitionBy: NO_LABELS } : scope;
  const scalar = compileScalar(number, innerScope);
  const elements = compileVector(vector, innerScope);
  const dropsName = changesMetric(operator, bool);
  return (inputs) => {
    const other = scalar(inputs);
    return mapElements(
      elements(inputs),
      (value) =>
        isLeft
          ? applyOperator(operator, other, value, { bool, keep: 'right' })
          : applyOperator(operator, value, other, { bool }),
      dropsName,
    );
  };
}

/** A transformation of each value in a vector. */
interface Mapping {
  readonly map: (value: Value, timeMs: number) => Value | undefined;
  readonly dropsName: boolean;
}

/** Sorting is a no-op because recorded series have no order. A computed value has the evaluation's timestamp. */
const MAPPINGS: ReadonlyMap<string, Mapping> = new Map<string, Mapping>([
  ['sort', { map: floatOf, dropsName: false }],
  ['sort_desc', { map: floatOf, dropsName: false }],
  ['timestamp', { map: (_value, timeMs) => timeMs / 1000, dropsName: true }],
]);

function compileMapped(body: Expression, scope: Scope, { map, dropsName }: Mapping): VectorProgram {
  const elements = compileVector(body, scope);
  return (inputs) => mapElements(elements(inputs), (value) => map(value, inputs.timeMs), dropsName);
}

function negate(value: Value): Value | undefined {
  return applyOperator('*', value, -1);
}

function floatOf(value: Value): number | undefined {
  return typeof value === 'number' ? value : undefined;
}

/** Maps each element's value, and drops elements that map to `undefined`. */
function mapElements(
  elements: readonly Element[],
  map: (value: Value) => Value | undefined,
  dropsName: boolean,
): readonly Element[] {
  const mapped: Element[] = [];
  for (const { labels, value } of elements) {
    const result = map(value);
    if (result !== undefined) mapped.push({ labels, value: result });
  }
  return dropsName ? withoutMetadata(mapped) : mapped;
}

/** Compiles `label_replace(v, "label", "$1", "source", "(.*)")`. */
function compileLabelReplace(call: Call, scope: Scope): VectorProgram {
  const [label = '', template = '', source = '', pattern = ''] = stringArguments(call);
  const value = replacedValue(template, source, pattern);
  if (!value.ok)
    return refuse(`invalid regular expression in label_replace(): ${value.error}: write it in RE2 syntax`, call);
  return compileRelabeled(call, scope, label, value.value);
}

/** Compiles `label_join(v, "label", "-", "source", …)`. */
function compileLabelJoin(call: Call, scope: Scope): VectorProgram {
  const [label = '', separator = '', ...sources] = stringArguments(call);
  return compileRelabeled(call, scope, label, joinedValue(separator, sources));
}

function compileRelabeled(call: Call, scope: Scope, label: string, value: LabelValue): VectorProgram {
  const [body] = call.args;
  if (body === undefined) return refuseCall(call);
  // The rewritten label cannot be used to partition the input.
  const elements = compileVector(body, { ...scope, partitionBy: except(scope.partitionBy, [label]) });
  return (inputs) => relabel(elements(inputs), label, value);
}

function stringArguments({ args }: Call): readonly string[] {
  return args.slice(1).map((argument: Expression) => (argument.kind === 'string' ? argument.value : ''));
}

/** Compiles `absent(x)` and `absent_over_time(x[5m])`. */
function compileAbsent(call: Call, scope: Scope): VectorProgram {
  const [argument] = call.args;
  if (argument === undefined) return refuse(`${call.name}() needs a vector`, call);
  const { span } = call;
  // Series of several metrics must keep their names, or they would collide.
  const isOfOneMetric =
    argument.kind !== 'selector' || (metricOf(argument) !== undefined && !isSubqueryMetric(metricOf(argument) ?? ''));
  const overTime: Call = {
    kind: 'call',
    span,
    name: isOfOneMetric ? 'present_over_time' : 'last_over_time',
    args: [argument],
  };
  // Presence is aggregated to a single value across all partitions.
  const body = call.name === 'absent' ? argument : overTime;
  const presence: Aggregation = { kind: 'aggregation', span, operator: 'group', grouping: NO_LABELS, body };
  const elements = compileVector(body === overTime && !isOfOneMetric ? body : presence, {
    ...scope,
    partitionBy: NO_LABELS,
  });
  const labels = absentLabels(argument);
  return (inputs) => (inputs.isPrimary && elements(inputs).length === 0 ? [{ labels, value: 1 }] : []);
}

/** Returns the labels that a selector fixes to one value. Other expressions yield no labels. */
function absentLabels(argument: Expression): readonly Label[] {
  if (argument.kind !== 'selector') return [];
  const labels = new Map<string, string>();
  const seen = new Set<string>();
  for (const { name, type, value } of argument.matchers) {
    if (WITHOUT_METADATA.labels.includes(name)) continue;
    if (type === '=' && !seen.has(name)) labels.set(name, value);
    else labels.delete(name);
    if (type === '=') seen.add(name);
  }
  return sortedByName(labelsOf(labels).filter(({ value }) => value !== ''));
}
