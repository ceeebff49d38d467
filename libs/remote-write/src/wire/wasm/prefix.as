// Remembers the checked labels of the previous series, because the next one usually begins with the same bytes. Each
// label has a checkpoint from which a check can resume. The first checkpoint is the state before any label.
import { CHECKPOINTS, sameLength } from './memory';

/** A checkpoint holds the bytes checked so far, the roles found, and the last name's sort key and address. */
const CHECKPOINT: u32 = 16;

let previousFrom: u32 = 0;
let previousLength: u32 = 0;

export function reset(): void {
  previousLength = 0;
  v128.store(CHECKPOINTS, i64x2.splat(0));
}

/** Returns how many leading labels in the range equal those of the previous series, which is then forgotten. */
@inline
export function take(from: u32, to: u32): u32 {
  const same = sameLength(from, previousFrom, min(previousLength, to - from));
  previousLength = 0;
  let labels: u32 = 0;
  while (bytes(labels) < same) labels++;
  return labels - <u32>(bytes(labels) > same);
}

/** Notes the state after the given number of labels. */
@inline
export function note(labels: u32, bytes: u32, roles: u32, key: u32, name: u32): void {
  const at = labels * CHECKPOINT;
  store<u32>(at, bytes, CHECKPOINTS);
  store<u32>(at, roles, CHECKPOINTS + 4);
  store<u32>(at, key, CHECKPOINTS + 8);
  store<u32>(at, name, CHECKPOINTS + 12);
}

/** Remembers a series whose labels have all been noted and found ordinary. */
@inline
export function keep(from: u32, to: u32): void {
  previousFrom = from;
  previousLength = to - from;
}

@inline
export function bytes(labels: u32): u32 {
  return load<u32>(labels * CHECKPOINT, CHECKPOINTS);
}

@inline
export function roles(labels: u32): u32 {
  return load<u32>(labels * CHECKPOINT, CHECKPOINTS + 4);
}

@inline
export function key(labels: u32): u32 {
  return load<u32>(labels * CHECKPOINT, CHECKPOINTS + 8);
}

@inline
export function name(labels: u32): u32 {
  return load<u32>(labels * CHECKPOINT, CHECKPOINTS + 12);
}
