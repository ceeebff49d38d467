export { longWindowsIn } from '../past/beginnings.ts';
export { Backfill, type BackfillOptions, type BackfillProgress, type BackfillResult } from './backfill.ts';
export { QueryClient } from './query-client.ts';
export { type Selection, selectionsOf } from './selections.ts';
