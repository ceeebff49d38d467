export { type ClusterStatus } from './claim/cluster-status.ts';
export { readCommand, type ReceivedCommand } from './claim/operator-commands.ts';
export { labelProblems, labelsOfTenants, replicaLabelsOfTenants, type LabelsOf } from './config/label-keys.ts';
export { dedupSection, dedupSettings, type DedupConfig, type DedupEnvironment } from './config/section.ts';
export { DEDUP_METRICS } from './core/metrics.ts';
export { type ClusterName, judgedRecord } from './core/records.ts';
export { createDedup, type DedupOptions, type DedupService, type DedupStatus } from './dedup.ts';
export { readOpenLedger, type OpenLedger } from './ledger/ledger-records.ts';
export { Tally, type TallyRow } from './ledger/tally.ts';
export { type PartitionStatus } from './partition/partition-worker.ts';
export { fillSettingsResolver, OutOfOrderRules } from './settings/output-settings.ts';
export { type StoredSettings } from './settings/partition-settings.ts';
export { readSettings } from './settings/settings-document.ts';
export { decodeActiveSettings, readOfferedSettings } from './settings/settings-records.ts';
export {
  dedupTopics,
  electorGroup,
  type DecisionSettings,
  type DedupSettings,
  type DedupTopics,
} from './settings/settings.ts';
export { judgedHeartbeat } from './spread/elector-state.ts';
