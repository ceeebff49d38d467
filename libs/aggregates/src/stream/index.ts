export type { OutputName } from './outputs.ts';
export {
  type ReadAggregation,
  readStreamAggregation,
  type StreamAggregationOptions,
} from './read-stream-aggregation.ts';
