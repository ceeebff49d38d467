import { Buffer } from 'node:buffer';

import { ALERT_GROUP_FINGERPRINT, ALERT_GROUP_SCHEMA, type AlertGroup } from '../generated/alert-group.ts';
import { ALERT_SNAPSHOT_FINGERPRINT, ALERT_SNAPSHOT_SCHEMA, type AlertSnapshot } from '../generated/alert-snapshot.ts';
import { type Alert, ALERT_FINGERPRINT, ALERT_SCHEMA } from '../generated/alert.ts';
import { type Audit, AUDIT_FINGERPRINT, AUDIT_SCHEMA } from '../generated/audit.ts';
import { type Cluster, CLUSTER_FINGERPRINT, CLUSTER_SCHEMA } from '../generated/cluster.ts';
import { type Command, COMMAND_FINGERPRINT, COMMAND_SCHEMA } from '../generated/command.ts';
import { type Election, ELECTION_FINGERPRINT, ELECTION_SCHEMA } from '../generated/election.ts';
import { type Forgotten, FORGOTTEN_FINGERPRINT, FORGOTTEN_SCHEMA } from '../generated/forgotten.ts';
import {
  INSTANCE_REPORT_FINGERPRINT,
  INSTANCE_REPORT_SCHEMA,
  type InstanceReport,
} from '../generated/instance-report.ts';
import { LEDGER_ROW_FINGERPRINT, LEDGER_ROW_SCHEMA, type LedgerRow } from '../generated/ledger-row.ts';
import { type Member, MEMBER_FINGERPRINT, MEMBER_SCHEMA } from '../generated/member.ts';
import {
  NOTIFICATION_CLAIM_FINGERPRINT,
  NOTIFICATION_CLAIM_SCHEMA,
  type NotificationClaim,
} from '../generated/notification-claim.ts';
import {
  NOTIFICATION_DECISION_FINGERPRINT,
  NOTIFICATION_DECISION_SCHEMA,
  type NotificationDecision,
} from '../generated/notification-decision.ts';
import {
  NOTIFICATION_ENTRY_FINGERPRINT,
  NOTIFICATION_ENTRY_SCHEMA,
  type NotificationEntry,
} from '../generated/notification-entry.ts';
import { type Parts, PARTS_FINGERPRINT, PARTS_SCHEMA } from '../generated/parts.ts';
import { REJECT_RETRIED_FINGERPRINT, REJECT_RETRIED_SCHEMA, type RejectRetried } from '../generated/reject-retried.ts';
import { type Reject, REJECT_FINGERPRINT, REJECT_SCHEMA } from '../generated/reject.ts';
import { type Replay, REPLAY_FINGERPRINT, REPLAY_SCHEMA } from '../generated/replay.ts';
import {
  ROLLUP_PROGRESS_FINGERPRINT,
  ROLLUP_PROGRESS_SCHEMA,
  type RollupProgress,
} from '../generated/rollup-progress.ts';
import { type Sender, SENDER_FINGERPRINT, SENDER_SCHEMA } from '../generated/sender.ts';
import {
  SETTINGS_IN_FORCE_FINGERPRINT,
  SETTINGS_IN_FORCE_SCHEMA,
  type SettingsInForce,
} from '../generated/settings-in-force.ts';
import { type Settings, SETTINGS_FINGERPRINT, SETTINGS_SCHEMA } from '../generated/settings.ts';
import { type Silence, SILENCE_FINGERPRINT, SILENCE_SCHEMA } from '../generated/silence.ts';
import { type Tally, TALLY_FINGERPRINT, TALLY_SCHEMA } from '../generated/tally.ts';
import {
  WINDOW_COVERAGE_FINGERPRINT,
  WINDOW_COVERAGE_SCHEMA,
  type WindowCoverage,
} from '../generated/window-coverage.ts';
import { WINDOW_PART_FINGERPRINT, WINDOW_PART_SCHEMA, type WindowPart } from '../generated/window-part.ts';
import { SETTINGS_KIND } from '../headers/kinds.ts';
import { AvroRecord, type AvroResult, type EncodedRecord, KindRecord } from './avro-record.ts';

/** Records of the topic `elections`. */
export const electionRecord = new AvroRecord<Election>({ schema: ELECTION_SCHEMA, fingerprint: ELECTION_FINGERPRINT });

/** Records of the topic `clusters`. */
export const clusterRecord = new AvroRecord<Cluster>({ schema: CLUSTER_SCHEMA, fingerprint: CLUSTER_FINGERPRINT });

/** Records of the topic `commands`, and commands in `samples`. */
export const commandRecord = new AvroRecord<Command>({ schema: COMMAND_SCHEMA, fingerprint: COMMAND_FINGERPRINT });

/** Settings in `samples`, and their outcome in `commands`. */
export const settingsRecord = new KindRecord<Settings>(SETTINGS_KIND, {
  schema: SETTINGS_SCHEMA,
  fingerprint: SETTINGS_FINGERPRINT,
});

/** A partition's active settings in `clusters`. */
export const activeSettingsRecord = new KindRecord<SettingsInForce>(SETTINGS_KIND, {
  schema: SETTINGS_IN_FORCE_SCHEMA,
  fingerprint: SETTINGS_IN_FORCE_FINGERPRINT,
});

/** Records of the topic `ledger`. */
export const ledgerRowRecord = new AvroRecord<LedgerRow>({
  schema: LEDGER_ROW_SCHEMA,
  fingerprint: LEDGER_ROW_FINGERPRINT,
});

/** Records of the topic `tallies`. */
export const tallyRecord = new AvroRecord<Tally>({ schema: TALLY_SCHEMA, fingerprint: TALLY_FINGERPRINT });

/** Records of the topic `partials`. */
export const partsRecord = new AvroRecord<Parts>({ schema: PARTS_SCHEMA, fingerprint: PARTS_FINGERPRINT });

/** Alerts in the topic `alerts`. */
export const alertRecord = new AvroRecord<Alert>({ schema: ALERT_SCHEMA, fingerprint: ALERT_FINGERPRINT });

/** Records of the topic `silences`. */
export const silenceRecord = new AvroRecord<Silence>({ schema: SILENCE_SCHEMA, fingerprint: SILENCE_FINGERPRINT });

/** Entries in the topic `nflog`. */
export const notificationEntryRecord = new AvroRecord<NotificationEntry>({
  schema: NOTIFICATION_ENTRY_SCHEMA,
  fingerprint: NOTIFICATION_ENTRY_FINGERPRINT,
});

/** Records of the topic `instances`. */
export const instanceReportRecord = new AvroRecord<InstanceReport>({
  schema: INSTANCE_REPORT_SCHEMA,
  fingerprint: INSTANCE_REPORT_FINGERPRINT,
});

/** Records of the topic `members`. */
export const memberRecord = new AvroRecord<Member>({ schema: MEMBER_SCHEMA, fingerprint: MEMBER_FINGERPRINT });

const reject = new AvroRecord<Reject>({ schema: REJECT_SCHEMA, fingerprint: REJECT_FINGERPRINT });

/** Space reserved for a reject's own fields. */
const REJECT_MARGIN_BYTES = 4096;
const MAX_DETAIL = 1000;

/** Records of the topic `rejects`. */
export const rejectRecord = {
  /** Omits the value and sets `valueOmitted` if the record would exceed `maxBytes`. */
  encode(value: Omit<Reject, 'valueOmitted'>, maxBytes: number): EncodedRecord {
    const size = (value.value?.length ?? 0) + (value.key?.length ?? 0) + sizeOf(value.headers) + REJECT_MARGIN_BYTES;
    const valueOmitted = value.value !== null && size > maxBytes;
    return reject.encode({
      ...value,
      detail: value.detail.slice(0, MAX_DETAIL),
      key: toBuffer(value.key),
      value: valueOmitted ? null : toBuffer(value.value),
      valueOmitted,
    });
  },
  decode(record: Parameters<typeof reject.decode>[0]): AvroResult<Reject> {
    return reject.decode(record);
  },
};

function sizeOf(headers: Reject['headers']): number {
  return Object.entries(headers).reduce((size, [name, value]) => size + 3 * (name.length + value.length) + 20, 0);
}

function toBuffer(bytes: Uint8Array | null): Buffer | null {
  return bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Closes a reject, in `rejects`. */
export const rejectRetriedRecord = new KindRecord<RejectRetried>('retried', {
  schema: REJECT_RETRIED_SCHEMA,
  fingerprint: REJECT_RETRIED_FINGERPRINT,
});

/** Results of the audit, in `commands`, whose readers skip what they cannot decode. */
export const auditRecord = new KindRecord<Audit>('audit', { schema: AUDIT_SCHEMA, fingerprint: AUDIT_FINGERPRINT });

/** The state of a replay, in `rejects`. */
export const replayRecord = new KindRecord<Replay>('replay', {
  schema: REPLAY_SCHEMA,
  fingerprint: REPLAY_FINGERPRINT,
});

/** Senders that lack an HA label. Ingest reports them in `samples`, and dedup tracks them in `clusters`. */
export const senderRecord = new KindRecord<Sender>('sender', {
  schema: SENDER_SCHEMA,
  fingerprint: SENDER_FINGERPRINT,
});

/** The highest epoch of all forgotten clusters, in `clusters`. */
export const forgottenRecord = new KindRecord<Forgotten>('forgotten', {
  schema: FORGOTTEN_SCHEMA,
  fingerprint: FORGOTTEN_FINGERPRINT,
});

/** Alert groups, in `alerts`. */
export const alertGroupRecord = new KindRecord<AlertGroup>('group', {
  schema: ALERT_GROUP_SCHEMA,
  fingerprint: ALERT_GROUP_FINGERPRINT,
});

/** Claims, in `nflog`. */
export const notificationClaimRecord = new KindRecord<NotificationClaim>('claim', {
  schema: NOTIFICATION_CLAIM_SCHEMA,
  fingerprint: NOTIFICATION_CLAIM_FINGERPRINT,
});

/** Flush outcomes, in `notifications`. */
export const notificationDecisionRecord = new KindRecord<NotificationDecision>('decision', {
  schema: NOTIFICATION_DECISION_SCHEMA,
  fingerprint: NOTIFICATION_DECISION_FINGERPRINT,
});

/** The last recorded evaluation of each rule group, in `rollups`. */
export const rollupProgressRecord = new KindRecord<RollupProgress>('progress', {
  schema: ROLLUP_PROGRESS_SCHEMA,
  fingerprint: ROLLUP_PROGRESS_FINGERPRINT,
});

/** Pieces of the alerts of a rule group, in `rollups`. Their bytes are compressed with snappy. */
export const alertSnapshotRecord = new KindRecord<AlertSnapshot>('alerts', {
  schema: ALERT_SNAPSHOT_SCHEMA,
  fingerprint: ALERT_SNAPSHOT_FINGERPRINT,
});

/** Records of the topic `window-index`. */
export const windowPartRecord = new AvroRecord<WindowPart>({
  schema: WINDOW_PART_SCHEMA,
  fingerprint: WINDOW_PART_FINGERPRINT,
});

/** The records of `window-index` whose keys begin with `coverage/`. */
export const windowCoverageRecord = new AvroRecord<WindowCoverage>({
  schema: WINDOW_COVERAGE_SCHEMA,
  fingerprint: WINDOW_COVERAGE_FINGERPRINT,
});
