export { AvroRecord, type AvroResult, type EncodedRecord } from './avro/avro-record.ts';
export {
  alertGroupRecord,
  alertRecord,
  alertSnapshotRecord,
  auditRecord,
  clusterRecord,
  commandRecord,
  electionRecord,
  forgottenRecord,
  instanceReportRecord,
  ledgerRowRecord,
  memberRecord,
  notificationClaimRecord,
  notificationDecisionRecord,
  notificationEntryRecord,
  partsRecord,
  rejectRecord,
  rejectRetriedRecord,
  replayRecord,
  rollupProgressRecord,
  senderRecord,
  activeSettingsRecord,
  settingsRecord,
  silenceRecord,
  tallyRecord,
  windowCoverageRecord,
  windowPartRecord,
} from './avro/records.ts';
export { decodeDecisionOutline, type DecisionOutline } from './avro/decision-outline.ts';
export { type Alert } from './generated/alert.ts';
export { type AlertGroup } from './generated/alert-group.ts';
export { type AlertSnapshot } from './generated/alert-snapshot.ts';
export { type Audit } from './generated/audit.ts';
export { type Barrier } from './generated/barrier.ts';
export { type Cluster } from './generated/cluster.ts';
export { type Command } from './generated/command.ts';
export { type Election } from './generated/election.ts';
export { type Forgotten } from './generated/forgotten.ts';
export { type Heartbeat } from './generated/heartbeat.ts';
export { type InstanceReport } from './generated/instance-report.ts';
export { type LedgerRow } from './generated/ledger-row.ts';
export { type Member } from './generated/member.ts';
export { type NotificationClaim } from './generated/notification-claim.ts';
export { type NotificationDecision } from './generated/notification-decision.ts';
export { type NotificationEntry } from './generated/notification-entry.ts';
export { type Parts } from './generated/parts.ts';
export { type Reject } from './generated/reject.ts';
export { type Replay } from './generated/replay.ts';
export { type RollupProgress } from './generated/rollup-progress.ts';
export { type SettingsInForce } from './generated/settings-in-force.ts';
export { type Sender } from './generated/sender.ts';
export { type Settings } from './generated/settings.ts';
export { type Shard } from './generated/shard.ts';
export { type Silence } from './generated/silence.ts';
export { type Tally } from './generated/tally.ts';
export { type WindowCoverage } from './generated/window-coverage.ts';
export { type WindowPart } from './generated/window-part.ts';
export {
  alertsClusterOf,
  alertsKey,
  clusterIdOf,
  clusterKey,
  forgottenKey,
  forgottenScope,
  isValidTenant,
  isUnpairedKey,
  reservationKey,
  reservedClusterId,
  senderId,
  senderKey,
  settingsKey,
  settingsScope,
  type SettingsScope,
  TENANT_RULE,
  tenantKey,
  unescapeSegment,
  unpairedKey,
} from './keys.ts';
export { MERGE_REASONS, type MergeReason } from './headers/merge-reasons.ts';
export { HEADER_GROUPS, type HeaderGroup } from './headers/table.ts';
export { type DifferingTarget, MAX_DOWN_TARGETS } from './headers/types.ts';
export { HEADER, headersOf, readHeader } from './headers/values.ts';
export {
  bodyProtocolOf,
  decodeDedupedHeaders,
  decodeSamplesHeaders,
  encodeDedupedHeaders,
  encodeSamplesHeaders,
  type BodyProtocol,
  type DedupedHeaders,
  type HaPair,
  type SamplesHeaders,
  type SampleSpan,
} from './headers/samples-headers.ts';
export {
  barrierRecord,
  bySeries,
  heartbeatRecord,
  shardId,
  shardKey,
  shardRecord,
  shardCountLookup,
  type ShardsOf,
  type SpreadCluster,
  spreadOf,
} from './spread/shards.ts';
export { encodeWatermark, isWatermark, watermarkOf, withPastWatermark } from './headers/watermark.ts';
export {
  CARRIED_KIND,
  COMMAND_KIND,
  FEDERATED_KIND,
  isBody,
  isCommand,
  isFederated,
  isSettings,
  isSubquerySteps,
  RECORD_VERSION,
  SETTINGS_KIND,
  SUBQUERY_KIND,
} from './headers/kinds.ts';
export { MAX_BODY_BYTES, MAX_RECORD_BYTES } from './sizes.ts';
