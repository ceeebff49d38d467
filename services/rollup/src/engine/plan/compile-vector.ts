import { type Aggregation, type BinaryOperation, type Call, type Expression, typeOf } from '@tandem/prometheus/promql';
import { type Label } from '@tandem/prometheus/series';

import { type GroupPart } from '../aggregate/part.ts';
import { choiceOf, except, type LabelChoice, NAMELESS, narrow, NO_LABELS } from '../labels/grouping.ts';
import { type Element, type LastRecorded, type Value } from '../value.ts';
import { aggregate } from '../vector/aggregate.ts';
import { combineVectors } from '../vector/combine-vectors.ts';
import { bucketFunctionOf } from '../vector/bucket-functions.ts';
import { mapperOf } from '../vector/map-value.ts';
import { operateOn } from '../vector/operate.ts';
import { DATE_FUNCTIONS } from '../vector/value-functions.ts';
import { compileAbsent } from './compile-absent.ts';
import { compileLabelJoin, compileLabelReplace } from './compile-labels.ts';
import { constantOf } from './constant.ts';
import { compileRecorded } from './compile-recorded.ts';
import { type Leaf, leafOf, refuseSelector } from './leaf.ts';
import { recordedLeafOf } from './recorded-window.ts';
import { refuse, type Scope } from './scope.ts';

/** The inputs of one evaluation in one merge partition. */
export interface Inputs {
  readonly timeMs: number;
  /** Whether this is the home partition, which is the only one that emits constants. */
  readonly isHome: boolean;
  /** Returns a leaf's merged result. */
  readonly elementsOf: (leaf: Leaf) => readonly Element[];
  /** Returns a leaf's unmerged partials. */
  readonly partsOf: (leaf: Leaf) => readonly GroupPart[];
  readonly last: LastRecorded;
}

export type VectorProgram = (inputs: Inputs) => readonly Element[];
type ScalarProgram = (inputs: Inputs) => number;

/**
 * Compiles an instant vector expression. Per-series subexpressions become leaves, and the rest is computed from their
 * merged results.
 *
 * @throws {PlanRefusal} if the expression cannot be computed on the stream
 */
export function compileVector(expression: Expression, scope: Scope): VectorProgram {
  const leaf = leafOf(expression, scope) ?? recordedLeafOf(expression, scope);
  if (leaf !== undefined) return ({ elementsOf }) => elementsOf(leaf);
  const { kind } = expression;
  if (kind === 'selector') return compileRecorded(expression, scope) ?? refuseSelector(expression);
  if (kind === 'aggregation') return compileAggregation(expression, scope);
  if (kind === 'call') return compileCall(expression, scope);
  if (kind === 'binary') return compileBinary(expression, scope);
  if (kind === 'negation') return compileMapped(expression.body, scope, { map: negate, dropsName: true });
  return refuse(`a ${kind} is not computed on the stream`, expression);
}

function compileAggregation({ operator, grouping, parameter, body }: Aggregation, scope: Scope): VectorProgram {
  const groups = choiceOf(grouping);
  // `count_values` adds a label that its input does not have.
  const added = parameter?.kind === 'string' ? [parameter.value] : [];
  const placement = narrow(groups, except(scope.placement, added));
  const elements = compileVector(body, { ...scope, placement });
  const number = parameter === undefined || added.length > 0 ? () => 0 : compileScalar(parameter, scope);
  return (inputs) =>
    aggregate(elements(inputs), { operator, by: groups, parameter: number(inputs), label: added[0] ?? '' });
}

/** Functions that do more than map each value. */
const COMPILERS: ReadonlyMap<string, (call: Call, scope: Scope) => VectorProgram> = new Map([
  ['vector', compileConstantVector],
  ['label_replace', compileLabelReplace],
  ['label_join', compileLabelJoin],
  ['absent', compileAbsent],
  ['absent_over_time', compileAbsent],
]);

function compileCall(call: Call, scope: Scope): VectorProgram {
  const { name, args } = call;
  const compile = COMPILERS.get(name);
  if (compile !== undefined) return compile(call, scope);
  const vectorAt = args.findIndex((argument) => typeOf(argument) === 'vector');
  const body = args[vectorAt];
  if (body === undefined) return compileDate(call);
  const mapping = MAPPINGS.get(name);
  if (mapping !== undefined) return compileMapped(body, scope, mapping);
  const numbers = args.filter((_, index) => index !== vectorAt);
  const ofBuckets = bucketFunctionOf(name);
  const map = mapperOf(name);
  if (ofBuckets === undefined && map === undefined) return refuseCall(call);
  const needsAll = numbers.some((number) => constantOf(number) === undefined);
  const here = { ...scope, placement: needsAll ? NO_LABELS : except(scope.placement, ofBuckets ? ['le'] : []) };
  const elements = compileVector(body, { ...here, placement: narrow(here.placement, NAMELESS) });
  const parameters = numbers.map((number) => compileScalar(number, here));
  return (inputs) => {
    const values = parameters.map((parameter) => parameter(inputs));
    if (ofBuckets !== undefined) return ofBuckets(elements(inputs), values);
    return mapElements(elements(inputs), (value) => map?.(value, values), true);
  };
}

function refuseCall({ name, args, span }: Call): never {
  const range = args.find((argument) => typeOf(argument) === 'matrix');
  if (range?.kind === 'subquery') return refuse('a subquery is not computed on the stream', range);
  return refuse(`${name}() is not computed on the stream`, { span });
}

/** Compiles a date function without an argument, such as `hour()`, which uses the evaluation time. */
function compileDate(call: Call): VectorProgram {
  const partOf = DATE_FUNCTIONS.get(call.name);
  if (partOf === undefined) return refuseCall(call);
  return ({ isHome, timeMs }) => (isHome ? [{ labels: [], value: partOf(timeMs / 1000) }] : []);
}

/** Compiles `vector(1)`, which yields one element in the home partition. */
function compileConstantVector({ args: [number], span }: Call, scope: Scope): VectorProgram {
  if (number === undefined) return refuse('vector() needs a number', { span });
  const value = compileScalar(number, scope);
  return (inputs) => (inputs.isHome ? [{ labels: [], value: value(inputs) }] : []);
}

/** Compiles a scalar. Unless it is constant, its value is known in only one merge partition. */
function compileScalar(expression: Expression, scope: Scope): ScalarProgram {
  const constant = constantOf(expression);
  if (constant !== undefined) return ({ timeMs }) => constant(timeMs);
  if (expression.kind === 'call' && expression.name === 'scalar' && expression.args[0] !== undefined) {
    const elements = compileVector(expression.args[0], { ...scope, placement: NO_LABELS });
    return (inputs) => {
      const [first, second] = elements(inputs).filter(({ value }) => typeof value === 'number');
      return typeof first?.value === 'number' && second === undefined ? first.value : NaN;
    };
  }
  if (expression.kind === 'negation') {
    const body = compileScalar(expression.body, scope);
    return (inputs) => -body(inputs);
  }
  if (expression.kind !== 'binary') return refuse('this number is not computed on the stream', expression);
  const { operator } = expression;
  const [left, right] = [compileScalar(expression.left, scope), compileScalar(expression.right, scope)];
  return (inputs) => Number(operateOn(operator, left(inputs), right(inputs), { bool: true }) ?? NaN);
}

function compileBinary(expression: BinaryOperation, scope: Scope): VectorProgram {
  const { operator, bool, left, right, matching = { mode: 'ignoring', labels: [] } } = expression;
  const [leftType, rightType] = [typeOf(left), typeOf(right)];
  if (leftType === 'scalar' || rightType === 'scalar') return compileWithScalar(expression, scope);
  const { mode, labels } = matching;
  const matched: LabelChoice = mode === 'on' ? { mode: 'by', labels } : narrow({ mode: 'without', labels }, NAMELESS);
  const placement = except(narrow(matched, scope.placement), matching.group?.include ?? []);
  const sides = [left, right].map((side) => compileVector(side, { ...scope, placement }));
  const [lefts, rights] = sides;
  return (inputs) =>
    combineVectors(lefts?.(inputs) ?? [], rights?.(inputs) ?? [], {
      operator,
      bool,
      by: matched,
      group: matching.group,
    });
}

function compileWithScalar({ operator, bool, left, right }: BinaryOperation, scope: Scope): VectorProgram {
  const isLeft = typeOf(left) === 'scalar';
  const [number, vector] = isLeft ? [left, right] : [right, left];
  const here = constantOf(number) === undefined ? { ...scope, placement: NO_LABELS } : scope;
  const scalar = compileScalar(number, here);
  const elements = compileVector(vector, here);
  const dropsName = bool || !['==', '!=', '>', '<', '>=', '<='].includes(operator);
  return (inputs) => {
    const other = scalar(inputs);
    return mapElements(
      elements(inputs),
      (value) =>
        isLeft
          ? operateOn(operator, other, value, { bool, keep: 'right' })
          : operateOn(operator, value, other, { bool }),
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
  return operateOn('*', value, -1);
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
    if (result !== undefined) mapped.push({ labels: dropsName ? withoutName(labels) : labels, value: result });
  }
  return mapped;
}

function withoutName(labels: readonly Label[]): readonly Label[] {
  return labels[0]?.name === '__name__' ? labels.slice(1) : labels.filter(({ name }) => name !== '__name__');
}
