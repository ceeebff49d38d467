export { Aggregation, type AggregationOptions, type Closed, MAX_CLOSED_SAMPLES } from './aggregation.ts';
export { Reviewer } from './reviewer.ts';
export { Room } from './room.ts';
export { restoreInto, snapshotOf } from './snapshot.ts';
export { countOf } from './values.ts';
