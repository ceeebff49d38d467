// What is known of a cluster whose senders have no replica label (senders/README.md, "Single agents").
import { vouchedAtMs } from '@tandem/prometheus/series';
import type { AgentNote } from '@tandem/records';

import type { OwnSenders } from './cluster-state.ts';
import { withPause } from './pauses.ts';

/** `leaving` follows a request of nothing but stale markers. The last two last until all partitions have been told. */
export type AgentPhase = 'sending' | 'leaving' | 'ended' | 'retired';

export interface AgentState extends OwnSenders {
  readonly kind: 'agent';
  readonly standing: AgentPhase;
  /** The log time of its first request, Unix ms. */
  readonly sinceMs: number;
  /** Its newest sample, Unix ms. It is not stored. */
  readonly newestMs: number;
  /** The log time of its last `up`, Unix ms, if it has sent any. */
  readonly upAtMs?: number | undefined;
}

/** Checks whether a request is a sign of life. Another sender's can have series with the agent's name, but no `up`. */
export function speaksFor({ upAtMs }: AgentState, request: AgentNote, nowMs: number): boolean {
  return hasUp(request) || request.agentNews === 'leaving' || vouchedAtMs(nowMs, upAtMs) === nowMs;
}

function hasUp({ agentNews, agentIsListed }: AgentNote): boolean {
  return agentNews === 'up' && agentIsListed !== true;
}

/** Returns the state after a request at a log time. */
export function afterRequest(before: AgentState | undefined, request: AgentNote, nowMs: number): AgentState {
  const { agentUntilMs: newestMs } = request;
  const upAtMs = hasUp(request) ? nowMs : before?.upAtMs;
  const standing = newestMs === undefined ? 'leaving' : 'sending';
  const reachedMs = Math.min(nowMs, Math.max(before?.newestMs ?? -Infinity, newestMs ?? -Infinity));
  if (before === undefined)
    return { kind: 'agent', standing, sinceMs: nowMs, heardAtMs: nowMs, pausesMs: [], newestMs: reachedMs, upAtMs };
  const advanceMs = before.newestMs === -Infinity ? 0 : reachedMs - before.newestMs;
  const pausesMs = withPause(before.pausesMs, { beforeMs: before.heardAtMs, nowMs, advanceMs });
  return { ...before, standing, heardAtMs: nowMs, pausesMs, newestMs: reachedMs, upAtMs };
}

export function isEnding({ standing }: AgentState): boolean {
  return standing === 'ended' || standing === 'retired';
}
