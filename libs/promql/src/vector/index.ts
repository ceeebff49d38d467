export { aggregate, countValues } from './aggregate.ts';
export { applyOperator, changesMetric, scalarOperationOf } from './binary-operators.ts';
export { bucketFunctionOf } from './bucket-functions.ts';
export { combineVectors } from './combine-vectors.ts';
export { joinedValue, type LabelValue, relabel, replacedValue, withLabel, withoutMetadata } from './label-functions.ts';
export { DATE_FUNCTIONS, mapperOf } from './value-functions.ts';
