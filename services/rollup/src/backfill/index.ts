export { Backfill, type BackfillResult } from './backfill.ts';
export { type Selection, selectionsOf } from './selections.ts';
export { longWindowsIn } from '../past/beginnings.ts';
