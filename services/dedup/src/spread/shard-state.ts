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
}

export type ShardState = WaitingShard | FollowingShard;

/** The initial state of a shard. */
export const NEW_SHARD: WaitingShard = { kind: 'waiting', epoch: 0 };

/** An election, or its end, as it reaches a shard. */
interface BarrierInput {
  readonly kind: 'barrier';
  readonly epoch: number;
  /** This is absent if the cluster is vacant. */
  readonly replica?: string;
}

export type ShardInput =
  /** A record of one of its replicas. */
  | {
      readonly kind: 'record';
      readonly replica: string;
      readonly offset: number;
    }
  | BarrierInput
  /** The elector has forgotten the cluster after this epoch. */
  | { readonly kind: 'forget'; readonly epoch: number };

/** Metrics use these reasons verbatim. */
type ShardDropReason = 'standby' | 'unelected';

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
      /** The offset of the first record that waited for this barrier. */
      readonly fromOffset?: number;
    };

/** Applies the rules of README.md to one shard. The function is pure. */
export function decideShard(state: ShardState, input: ShardInput): ShardDecision {
  if (input.kind === 'record') return judge(state, input);
  if (input.kind === 'forget') return forget(state, input.epoch);
  return input.replica === undefined ? endEpoch(state, input.epoch) : startEpoch(state, input.epoch, input.replica);
}

function judge(state: ShardState, input: ShardInput & { readonly kind: 'record' }): ShardDecision {
  const { replica, offset } = input;
  if (state.kind === 'waiting') {
    const next = state.fromOffset === undefined ? { ...state, fromOffset: offset } : state;
    return { verdict: 'drop', reason: 'unelected', state: next };
  }
  return replica === state.replica ? { verdict: 'accept', state } : { verdict: 'drop', reason: 'standby', state };
}

function startEpoch(state: ShardState, epoch: number, replica: string): ShardDecision {
  if (epoch <= state.epoch) return { verdict: 'void', state };
  const next: FollowingShard = { kind: 'following', epoch, replica };
  const fromOffset = state.kind === 'waiting' ? state.fromOffset : undefined;
  return { verdict: 'follow', state: next, ...(fromOffset === undefined ? {} : { fromOffset }) };
}

function endEpoch(state: ShardState, epoch: number): ShardDecision {
  const isOver = state.kind === 'waiting' ? epoch <= state.epoch : epoch < state.epoch;
  if (isOver) return { verdict: 'void', state };
  const waiting = state.kind === 'waiting' ? state : NEW_SHARD;
  return { verdict: 'wait', state: { ...waiting, epoch } };
}

/** A shard with waiting records is kept, because the next barrier has to read them. */
function forget(state: ShardState, epoch: number): ShardDecision {
  const isOver = state.kind === 'waiting' && state.fromOffset === undefined && state.epoch <= epoch;
  return isOver ? { verdict: 'forget', state: NEW_SHARD } : { verdict: 'void', state };
}
