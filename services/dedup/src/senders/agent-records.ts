import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { agentRecord } from '@tandem/records';

import type { AgentState } from '../election/agent-state.ts';
import type { ClusterName } from '../replica-record.ts';

export interface StoredAgent {
  readonly name: ClusterName;
  readonly state: AgentState;
  readonly unheardMs: number | undefined;
}

export function encodeAgent({ name, state, unheardMs }: StoredAgent): Pick<OutgoingRecord, 'value' | 'headers'> {
  return agentRecord.encode({ ...name, ...state, upAtMs: state.upAtMs ?? null, unheardMs: unheardMs ?? null });
}

/** Decodes an agent's state, or returns an error message. */
export function readAgent(record: Pick<LogRecord, 'value' | 'headers'>): StoredAgent | string {
  const decoded = agentRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { tenant, cluster, standing, sinceMs, heardAtMs, pausesMs, upAtMs, unheardMs } = decoded.value;
  const isKnown = standing === 'sending' || standing === 'leaving' || standing === 'ended' || standing === 'retired';
  if (!isKnown) return `an agent cannot be ${JSON.stringify(standing)}`;
  return {
    name: { tenant, cluster },
    state: { kind: 'agent', standing, sinceMs, heardAtMs, pausesMs, newestMs: -Infinity, upAtMs: upAtMs ?? undefined },
    unheardMs: unheardMs ?? undefined,
  };
}
