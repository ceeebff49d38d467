// The thread uses the main thread's client of the log, so the process keeps one set of connections and one layout.
import {
  type Claim,
  type JoinRequest,
  LogError,
  type Membership,
  type OutgoingRecord,
  type ReadRequest,
  type RecordBatch,
  transientBufferOf,
  type UpcomingPartition,
} from '@tandem/log';
import type { RollupOptions } from '@tandem/rollup';
import { freeBuffers } from '@tandem/runtime/buffers';
import { SerialQueue } from '@tandem/runtime/time';

import { type Bridge, type Moved, receivedError, sentError, type SentError } from './bridge.ts';

type SharedLog = RollupOptions['log'];

/** The main thread reads and copies a batch in one go. */
const MAX_BATCH_BYTES = 1_048_576;
/** Commits from this size on take turns, so that a write never queues behind those of all partitions. */
const LARGE_COMMIT_BYTES = 1_048_576;

/** What the main thread offers. The other thread numbers its reads and memberships, and the main thread the claims. */
export interface LogOwner extends Pick<
  SharedLog,
  'bounds' | 'offsetAt' | 'partitions' | 'committed' | 'committedProgress'
> {
  readonly openRead: (read: number, request: Omit<ReadRequest, 'signal'>) => void;
  readonly nextBatch: (read: number) => Promise<(RecordBatch & Moved) | undefined>;
  readonly endRead: (read: number) => void;
  readonly join: (
    member: number,
    request: Pick<JoinRequest, 'group' | 'topics' | 'initial' | 'keepsState'>,
    warmsUp: boolean,
  ) => Promise<void>;
  readonly leave: (member: number) => Promise<void>;
  readonly append: (outputs: Packed<OutgoingRecord>) => ReturnType<SharedLog['append']>;
  readonly commit: (claim: number, next: number, outputs: Packed<OutgoingRecord>, progress?: string) => Promise<void>;
}

/** What the thread that borrows the log offers. */
export interface LogBorrower {
  readonly runClaim: (member: number, claim: number, place: Omit<Claim, 'signal' | 'commit'>) => Promise<void>;
  readonly endClaim: (claim: number, reason: SentError) => void;
  readonly warmUp: (member: number, warmUp: number, place: Omit<UpcomingPartition, 'signal'>) => Promise<void>;
  readonly endWarmUp: (warmUp: number) => void;
  readonly interrupted: (member: number, error: SentError) => void;
}

interface Packed<Record> extends Moved {
  readonly records: readonly Record[];
}

type Bytes = Pick<OutgoingRecord, 'key' | 'value' | 'isTransient'>;

/**
 * Copies the bytes of records into one buffer. A clone would copy the whole buffer of which each is a part. A transient
 * value is sent in its own buffer instead.
 */
function pack<Record extends Bytes>(records: readonly Record[]): Packed<Record> {
  const sizeOf = (each: Bytes): number =>
    (each.key?.length ?? 0) + (transientBufferOf(each) ? 0 : (each.value?.length ?? 0));
  const { buffer } = Buffer.allocUnsafeSlow(records.reduce((sum, each) => sum + sizeOf(each), 0));
  let end = 0;
  const copyOf = (bytes: Uint8Array | null): Uint8Array | null => {
    if (bytes === null) return null;
    const copy = new Uint8Array(buffer, end, bytes.length);
    copy.set(bytes);
    end += bytes.length;
    return copy;
  };
  return {
    moved: [buffer, ...records.flatMap((each) => transientBufferOf(each) ?? [])],
    records: records.map((each) => ({
      ...each,
      key: copyOf(each.key),
      value: transientBufferOf(each) ? each.value : copyOf(each.value),
    })),
  };
}

/** Serves a log to another thread. Its reads and memberships end when `signal` aborts. */
export function lendLog(log: SharedLog, bridge: Bridge<LogBorrower>, signal: AbortSignal): void {
  const reads = new Map<number, { readonly batches: AsyncIterator<RecordBatch>; readonly ending: AbortController }>();
  const memberships = new Map<number, Membership>();
  const claims = new Map<number, Claim>();
  const largeCommits = new SerialQueue();
  let nextClaim = 0;
  let nextWarmUp = 0;
  const endRead = (id: number): void => {
    const read = reads.get(id);
    reads.delete(id);
    read?.ending.abort();
    read?.batches.return?.().catch(() => undefined);
  };
  const leave = async (member: number): Promise<void> => {
    const membership = memberships.get(member);
    memberships.delete(member);
    await membership?.leave();
  };
  const endAll = (): void => {
    for (const id of reads.keys()) endRead(id);
    // A member that cannot say goodbye loses its partitions when its session ends.
    for (const member of memberships.keys()) leave(member).catch(() => undefined);
  };
  signal.addEventListener('abort', endAll, { once: true });
  const runClaim = async (member: number, claim: Claim): Promise<void> => {
    if (claim.signal.aborted) return;
    const id = nextClaim++;
    const { topic, partition, position, progress, reset } = claim;
    const end = (): void => bridge.tell('endClaim', id, sentError(claim.signal.reason));
    claims.set(id, claim);
    claim.signal.addEventListener('abort', end, { once: true });
    try {
      await bridge.call('runClaim', member, id, { topic, partition, position, progress, reset });
    } finally {
      claims.delete(id);
      claim.signal.removeEventListener('abort', end);
    }
  };
  const warmUp = (member: number, { signal: ended, ...place }: UpcomingPartition): Promise<void> => {
    const id = nextWarmUp++;
    ended.addEventListener('abort', () => bridge.tell('endWarmUp', id), { once: true });
    return bridge.call('warmUp', member, id, place);
  };
  bridge.offer<LogOwner>({
    bounds: (...of) => log.bounds(...of),
    offsetAt: (...of) => log.offsetAt(...of),
    partitions: (...of) => log.partitions(...of),
    committed: (...of) => log.committed(...of),
    committedProgress: (...of) => log.committedProgress(...of),
    append: ({ records }) => log.append(records),
    openRead: (id, request) => {
      const ending = new AbortController();
      const batches = async function* (): AsyncGenerator<RecordBatch> {
        yield* log.read({ maxBatchBytes: MAX_BATCH_BYTES, ...request, signal: ending.signal });
      };
      reads.set(id, { batches: batches(), ending });
    },
    nextBatch: async (id) => {
      const next = await reads.get(id)?.batches.next();
      return next === undefined || next.done === true ? undefined : { ...next.value, ...pack(next.value.records) };
    },
    endRead,
    join: async (member, request, warmsUp) => {
      const onError = (error: unknown): void => bridge.tell('interrupted', member, sentError(error));
      const membership = await log.join({
        ...request,
        onClaim: (claim) => runClaim(member, claim),
        warmUp: warmsUp ? (upcoming) => warmUp(member, upcoming) : undefined,
        onError,
      });
      memberships.set(member, membership);
      if (signal.aborted) endAll();
    },
    leave,
    commit: (id, next, { records, moved }, progress) => {
      const commit = async (): Promise<void> => {
        const claim = claims.get(id);
        if (claim === undefined) throw new LogError('fenced', 'cannot commit: the claim has ended');
        await claim.commit(next, records, progress);
      };
      const bytes = moved.reduce((sum, { byteLength }) => sum + byteLength, 0);
      return bytes < LARGE_COMMIT_BYTES ? commit() : largeCommits.run(commit);
    },
  });
}

/** Returns the log that the main thread lends. */
export function borrowLog(bridge: Bridge<LogOwner>): SharedLog {
  const members: JoinRequest[] = [];
  const claims = new Map<
    number,
    { readonly member: number; readonly claim: Claim; readonly ending: AbortController }
  >();
  const warmUps = new Map<number, AbortController>();
  let nextRead = 0;
  bridge.offer<LogBorrower>({
    runClaim: async (member, id, place) => {
      const ending = new AbortController();
      const commit: Claim['commit'] = (next, outputs, progress) =>
        bridge.call('commit', id, next, pack(outputs ?? []), progress);
      const claim = { ...place, signal: ending.signal, commit };
      claims.set(id, { member, claim, ending });
      try {
        await members[member]?.onClaim(claim);
      } finally {
        claims.delete(id);
        ending.abort();
      }
    },
    endClaim: (id, reason) => claims.get(id)?.ending.abort(receivedError(reason)),
    warmUp: async (member, id, place) => {
      const ending = new AbortController();
      warmUps.set(id, ending);
      await members[member]?.warmUp?.({ ...place, signal: ending.signal });
    },
    endWarmUp: (id) => {
      warmUps.get(id)?.abort();
      warmUps.delete(id);
    },
    interrupted: (member, error) => members[member]?.onError?.(receivedError(error)),
  });
  return {
    bounds: (...of) => bridge.call('bounds', ...of),
    offsetAt: (...of) => bridge.call('offsetAt', ...of),
    partitions: (...of) => bridge.call('partitions', ...of),
    committed: (...of) => bridge.call('committed', ...of),
    committedProgress: (...of) => bridge.call('committedProgress', ...of),
    append: (records) => bridge.call('append', pack(records)),
    async *read({ signal, ...request }) {
      if (signal?.aborted) return;
      const id = nextRead++;
      const end = (): void => bridge.tell('endRead', id);
      bridge.tell('openRead', id, request);
      signal?.addEventListener('abort', end, { once: true });
      const next = (): Promise<(RecordBatch & Moved) | undefined> => bridge.call('nextBatch', id);
      try {
        for (let batch = await next(); batch !== undefined;) {
          if (signal?.aborted) return;
          // During a replay, rollup's thread asks the main thread for the next batch before it processes the current one.
          const ahead = request.isTransient === true && batch.nextOffset < batch.end ? next() : undefined;
          ahead?.catch(() => undefined);
          yield batch;
          if (request.isTransient === true) freeBuffers(batch.moved);
          batch = await (ahead ?? next());
        }
      } finally {
        signal?.removeEventListener('abort', end);
        end();
      }
    },
    async join(request) {
      const member = members.push(request) - 1;
      const { group, topics, initial = 'start', keepsState, warmUp } = request;
      await bridge.call('join', member, { group, topics, initial, keepsState }, warmUp !== undefined);
      return {
        assignment: () => [...claims.values()].flatMap((each) => (each.member === member ? [each.claim] : [])),
        leave: () => bridge.call('leave', member),
      };
    },
  };
}
