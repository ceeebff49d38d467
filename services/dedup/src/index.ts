export { type ClusterStatus } from './clusters/cluster-status.ts';
export {
  createDedup,
  type DedupOptions,
  type DedupService,
  type DedupStatus,
  joinStatuses,
  type SettingsRead,
} from './dedup.ts';
export { DEDUP_METRICS } from './metrics.ts';
export { readOpenLedger, type OpenLedger } from './output/ledger.ts';
export { Tally, type TallyRow } from './output/tally.ts';
export { readCommand, type ReceivedCommand, sweepCommand } from './partition/operator-commands.ts';
export { type ClusterName, judgedHeartbeat, judgedRecord } from './replica-record.ts';
export { labelProblems, labelsOfTenants, replicaLabelsOfTenants, type LabelsOf } from './settings/labels.ts';
export { fillSettingsResolver, outOfOrderResolver } from './settings/output-settings.ts';
export { type StoredSettings } from './settings/partition-settings.ts';
export { dedupSection, dedupSettings, type DedupConfig, type DedupEnvironment } from './settings/section.ts';
export { readSettings, settingsDocument } from './settings/settings-document.ts';
export { decodeActiveSettings, readOfferedSettings } from './settings/settings-records.ts';
export {
  dedupTopics,
  electorGroup,
  type DecisionSettings,
  type DedupSettings,
  type DedupTopics,
} from './settings/settings.ts';
