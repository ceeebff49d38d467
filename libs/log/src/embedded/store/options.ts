import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import type { Damage } from '../files/damage.ts';
import type { Needs } from '../space/consumers.ts';
import { type Access, Store } from './store.ts';

const MIB = 1_048_576;

export interface EmbeddedLogOptions {
  /** The data directory, which a writer creates. It must be local, because appends are not atomic over a network. */
  readonly path: string;
  /** Default `write`. */
  readonly access?: Access;
  /** The clock for append times, in Unix ms. Default `Date.now`. */
  readonly now?: () => number;
  readonly logger?: Logger;
  /** The most that the folder may take. By default only the free space limits it. */
  readonly maxBytes?: number | undefined;
  /** Without it no record is freed before its retention, and a full log refuses appends to all topics. */
  readonly needs?: Needs | undefined;
  /** Whether a topic keeps undelivered records beyond its retention time, until space is short. By default none does. */
  readonly keepsBacklog?: ((topic: string) => boolean) | undefined;
  /** Appends fail with `unavailable` once this many bytes are queued. Default 64 MiB. */
  readonly maxWaitingBytes?: number;
  /** After a commit with concurrent writers, the next one waits at most this long for as many. Default 4. */
  readonly gatherMs?: number;
  /** The heartbeat interval of a client that has joined a group. Default 1000. */
  readonly heartbeatMs?: number;
  /** A client is evicted from its groups after this long without a heartbeat. Default 4000. */
  readonly sessionTimeoutMs?: number;
  /** The time a handler has to return after its claim is revoked, before it is fenced. Default 10 000. */
  readonly revokeTimeoutMs?: number;
  /** The interval between retention passes. Default 10 000. With `Infinity` this process frees nothing. */
  readonly housekeepingMs?: number;
  /** The size at which a segment ends. By default it is a 64th of the space, and at most 64 MiB. */
  readonly segmentBytes?: number;
  /** The retention of tombstones in compacted topics. Default one day. */
  readonly tombstoneMs?: number;
  /** Called when the log begins to refuse appends for lack of space, and when it has room again. */
  readonly onDiskFull?: ((isFull: boolean) => void) | undefined;
  /** Called once for each damage that this process meets. */
  readonly onDamage?: ((damage: Damage) => void) | undefined;
}

export function openStore(options: EmbeddedLogOptions): Promise<Store> {
  return Store.open({
    ...options,
    access: options.access ?? 'write',
    now: options.now ?? Date.now,
    logger: options.logger ?? NO_LOGGER,
    maxBytes: options.maxBytes ?? Infinity,
    maxWaitingBytes: options.maxWaitingBytes ?? 64 * MIB,
    gatherMs: options.gatherMs ?? 4,
    housekeepingMs: options.access === 'read' ? Infinity : (options.housekeepingMs ?? 10_000),
    tombstoneMs: options.tombstoneMs ?? 86_400_000,
  });
}
