// The pure rules that other packages import as `@tandem/dedup/election`, without loading the service.
export { decodeLife, encodeLife } from './election/stored-lives.ts';
export { silentAfterMs } from './election/cluster-silences.ts';
export { isElectable } from './election/cluster-state.ts';
export { type Election, type OperatorCommand } from './election/decide.ts';
export { ElectionTable, type JudgedRecord } from './election/election-table.ts';
export { aliveAtMs } from './election/guests.ts';
export { EVALUATION_INTERVAL_MS } from './election/observe-record.ts';
export { settingsResolver } from './election/overrides.ts';
export { expectedPauseMs } from './election/pauses.ts';
export { ReplicaLife } from './election/replica-life.ts';
export { scoresOf, type ReplicaScore } from './election/score.ts';
export {
  type ElectionSettings,
  type ElectionOverride,
  checkElectionSettings,
  DEFAULT_ELECTION_SETTINGS,
  DEFAULT_LEARNED_TIMEOUT,
  MIN_UPDATE_TIMEOUT_MS,
} from './election/settings.ts';
export { logTimeOf, setsClockBack } from './log-time.ts';
export { UNPAIRED_SILENT_MS, unpairedVerdict, type UnpairedVerdict } from './senders/unpaired-senders.ts';
export { settingsOutcome } from './settings/precedence.ts';
