import { Buffer } from 'node:buffer';

/** Longest replica name that is deduplicated, bytes of UTF-8 (the HA tracker's default for label values). */
export const MAX_REPLICA_BYTES = 2048;

/** Checks whether a replica's name is short enough. Records with a longer name pass through unchanged. */
export function isElectable(replica: string): boolean {
  return replica.length * 3 <= MAX_REPLICA_BYTES || Buffer.byteLength(replica) <= MAX_REPLICA_BYTES;
}
