export { rejectsHandlers } from './console/handlers.ts';
export { openRejectsOf } from './console/rejects.ts';
export { targetFlag } from './commands/resending.ts';
export { readUndelivered, type Undelivered } from '../identity/undelivered.ts';
