import { formatTable } from '@tandem/admin/terminal/output';
import { formatSpan, formatTime, formatTimeAndAge, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import type { Election } from '@tandem/records';

import { silenceOf } from '../clusters/read-elections.ts';

export const ELECTION_HEAD = [
  'EPOCH',
  'TIME',
  'REPLICA',
  'REASON',
  'PREVIOUS',
  'PREVIOUS-LAST-HEARD',
  'SILENCE',
  'SAMPLE-INTERVAL-FROM',
  'PARTITION/OFFSET',
];

export function electionTable(elections: readonly Election[], nowMs: number): string {
  return formatTable(
    ELECTION_HEAD,
    elections.map((election) => electionRow(election, nowMs)),
  );
}

export function electionRow(election: Election, nowMs: number): readonly string[] {
  const silenceMs = silenceOf(election);
  return [
    String(election.epoch),
    formatTimeAndAge(election.electedAtMs, nowMs),
    election.replica,
    election.detail === null ? election.reason : `${election.reason} (${election.detail})`,
    election.previousReplica ?? NOTHING,
    formatTime(election.previousReceivedAtMs),
    silenceMs === null ? NOTHING : formatSpan(silenceMs),
    formatTime(election.fromTimestampMs),
    `${election.sourcePartition}/${election.sourceOffset}`,
  ];
}

/** An election in `--json` output. Times are RFC 3339. */
export function electionJson(election: Election): object {
  const silenceMs = silenceOf(election);
  return {
    tenant: election.tenant,
    cluster: election.cluster,
    epoch: election.epoch,
    time: rfc3339(election.electedAtMs),
    replica: election.replica,
    reason: election.reason,
    detail: election.detail,
    previous: election.previousReplica,
    previous_last_heard: rfc3339(election.previousReceivedAtMs),
    silence_seconds: silenceMs === null ? null : silenceMs / 1000,
    samples_from: rfc3339(election.fromTimestampMs),
    partition: election.sourcePartition,
    offset: election.sourceOffset,
  };
}
