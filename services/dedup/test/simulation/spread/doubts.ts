import { type Entry } from '../records.ts';
import { type ReignView } from '../seam-view.ts';

/** A shard waits this long for an election after a hole (P15). */
const DOUBT_MS = 5000;
const LEAST_HOLE_MS = 1500;

/**
 * Returns the offset from which a shard was in doubt until the next election or the end of the log, or `Infinity`.
 * Those records follow a hole and were never emitted.
 *
 * @param entries the shard's records in log order
 */
export function heldFromOffset({ reign, outs, lastMs }: ReignView, entries: readonly Entry[]): number {
  const lastOut = Math.max(-Infinity, ...outs.map(({ sourceOffset }) => sourceOffset));
  let highMs = Infinity;
  for (const { replica, offset, atMs, samples } of entries) {
    if (replica.name !== reign.replica || offset >= reign.untilOffset) continue;
    const stepMs = Math.min(...samples.map(({ stampMs }) => stampMs)) - highMs;
    highMs = Math.max(highMs === Infinity ? -Infinity : highMs, ...samples.map(({ stampMs }) => stampMs));
    const isLast = offset > lastOut && offset >= reign.offset && lastMs - atMs < DOUBT_MS;
    if (isLast && stepMs >= LEAST_HOLE_MS) return offset;
  }
  return Infinity;
}
