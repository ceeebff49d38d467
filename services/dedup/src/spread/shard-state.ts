/** A shard without an elected replica. Its records wait in the log for the next barrier. */
interface WaitingShard {
  readonly kind: 'waiting';
  /** The epoch of the latest barrier, or 0. */
  readonly epoch: number;
  /** The offset of the first waiting record, if any. */
  readonly fromOffset?: number;
}

/** A shard with an elected replica. */
interface FollowingShard {
  readonly kind: 'following';
  readonly epoch: number;
  readonly replica: string;
  /** This is set when the replica has lost scrapes. Its records wait because another replica may be elected. */
  readonly doubt?: ShardDoubt;
}

/** A wait for an election that may not happen. */
interface ShardDoubt {
  /** Offset of the first record that waits. */
  readonly fromOffset: number;
  /** The log time at which the wait ends, Unix ms. */
  readonly untilMs: number;
}

/** The time a shard waits for the elector. Heartbeats are sent every second and may be late. */
export const DOUBT_MS = 5000;

export type ShardState = WaitingShard | FollowingShard;

/** The initial state of a shard. */
export const NEW_SHARD: WaitingShard = { kind: 'waiting', epoch: 0 };

/** An election, or its end, as it reaches a shard. Times are log times, Unix ms. */
export interface BarrierInput {
  readonly kind: 'barrier';
  readonly epoch: number;
  /** This is absent if the cluster is vacant. */
  readonly replica?: string;
  /** The time of the election on the clock of the `heartbeats` partition. */
  readonly electedAtMs: number;
  /** The time of the previous replica's last heartbeat on that clock, if there was a previous replica. */
  readonly previousReceivedAtMs?: number;
  /** The previous replica's newest sample, if known. */
  readonly previousHighTimestampMs?: number;
}

export type ShardInput =
  /** A record of one of its replicas. */
  | {
      readonly kind: 'record';
      readonly replica: string;
      readonly offset: number;
      /** Log time, Unix ms. */
      readonly timestampMs: number;
      /** Whether the replica has lost scrapes that another replica may have. */
      readonly followsHole: boolean;
    }
  | BarrierInput
  /** The elector has forgotten the cluster after this epoch. */
  | { readonly kind: 'forget'; readonly epoch: number };

/** Metrics use these reasons verbatim. */
export type ShardDropReason = 'standby' | 'unelected';

export type ShardDecision =
  | { readonly verdict: 'accept'; readonly state: FollowingShard }
  | { readonly verdict: 'drop'; readonly reason: ShardDropReason; readonly state: ShardState }
  /** The shard has passed this barrier's epoch already. */
  | { readonly verdict: 'void'; readonly state: ShardState }
  /** The shard's state must be deleted. */
  | { readonly verdict: 'forget'; readonly state: WaitingShard }
  /** No replica is elected until the next barrier. */
  | { readonly verdict: 'wait'; readonly state: WaitingShard }
  /** Another epoch begins at this barrier. */
  | {
      readonly verdict: 'follow';
      readonly state: FollowingShard;
      /** The previous replica's last record and newest sample, Unix ms. Its series are continued. */
      readonly previous?: { readonly heardAtMs: number; readonly highMs: number | null };
      /** The offset of the first record that waited for this barrier. */
      readonly fromOffset?: number;
    };

/** Applies the rules of SPEC.md, "Spread clusters", to one shard. The function is pure. */
export function decideShard(state: ShardState, input: ShardInput): ShardDecision {
  if (input.kind === 'record') return judge(state, input);
  if (input.kind === 'forget') return forget(state, input.epoch);
  return input.replica === undefined ? endEpoch(state, input.epoch) : startEpoch(state, input, input.replica);
}

/** Clears a doubt that has expired without an election. Returns `undefined` if there is no expired doubt. */
export function withoutDoubt(state: ShardState, nowMs: number): FollowingShard | undefined {
  if (state.kind === 'waiting' || state.doubt === undefined || nowMs < state.doubt.untilMs) return undefined;
  const { kind, epoch, replica } = state;
  return { kind, epoch, replica };
}

function judge(state: ShardState, input: ShardInput & { readonly kind: 'record' }): ShardDecision {
  const { replica, offset, timestampMs, followsHole } = input;
  if (state.kind === 'waiting') {
    const next = state.fromOffset === undefined ? { ...state, fromOffset: offset } : state;
    return { verdict: 'drop', reason: 'unelected', state: next };
  }
  if (replica !== state.replica) return { verdict: 'drop', reason: 'standby', state };
  if (state.doubt !== undefined) return { verdict: 'drop', reason: 'unelected', state };
  if (!followsHole) return { verdict: 'accept', state };
  const doubt = { fromOffset: offset, untilMs: timestampMs + DOUBT_MS };
  return { verdict: 'drop', reason: 'unelected', state: { ...state, doubt } };
}

function startEpoch(state: ShardState, input: BarrierInput, replica: string): ShardDecision {
  const { epoch, electedAtMs, previousReceivedAtMs, previousHighTimestampMs } = input;
  if (epoch <= state.epoch) return { verdict: 'void', state };
  const next: FollowingShard = { kind: 'following', epoch, replica };
  if (state.kind === 'following') {
    // A shard that missed the end of the previous epoch still continues its series.
    const previous = { heardAtMs: previousReceivedAtMs ?? electedAtMs, highMs: previousHighTimestampMs ?? null };
    return { verdict: 'follow', state: next, previous };
  }
  const { fromOffset } = state;
  return { verdict: 'follow', state: next, ...(fromOffset === undefined ? {} : { fromOffset }) };
}

function endEpoch(state: ShardState, epoch: number): ShardDecision {
  const isOver = state.kind === 'waiting' ? epoch <= state.epoch : epoch < state.epoch;
  if (isOver) return { verdict: 'void', state };
  const waiting = state.kind === 'waiting' ? state : toWaiting(state);
  return { verdict: 'wait', state: { ...waiting, epoch } };
}

/** A shard with waiting records is kept, because the next barrier has to read them. */
function forget(state: ShardState, epoch: number): ShardDecision {
  const isOver = state.kind === 'waiting' && state.fromOffset === undefined && state.epoch <= epoch;
  return isOver ? { verdict: 'forget', state: NEW_SHARD } : { verdict: 'void', state };
}

/** Records that were waiting because of a doubt keep waiting. */
function toWaiting({ doubt }: FollowingShard): WaitingShard {
  return doubt === undefined ? NEW_SHARD : { ...NEW_SHARD, fromOffset: doubt.fromOffset };
}
