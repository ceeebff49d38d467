export type { Checkpoint } from './checkpoint/checkpoint.ts';
export { decodeCheckpoint, encodeCheckpoint, NO_CHECKPOINT } from './checkpoint/format.ts';
export { decodePartials, joinPartials } from './records/partials.ts';
export { encodeStepEnd, type StepEnd } from './records/step-end.ts';
export { decodeWaits } from './records/waits.ts';
