export {
  Aggregator,
  ALL_VALUES,
  type GroupPartial,
  type PartialBuilder,
  type PartialsByLeaf,
  type PartialState,
  singleAggregator,
  ValueLists,
} from './aggregator.ts';
export { MERGEABLE } from './operators.ts';
