export type { StoreSeries } from './answer.ts';
export { Backfill, type BackfillResult } from './backfill.ts';
export { type Query, QueryClient } from './query-client.ts';
export { selectorText } from './query-text.ts';
export { type Selection, selectionsOf } from './selections.ts';
export { longWindowsIn } from '../past/beginnings.ts';
