import { Buffer } from 'node:buffer';

import * as schemas from '../generated/schemas.ts';
import { SETTINGS_KIND } from '../headers/kinds.ts';
import { AvroRecord, type AvroResult, type EncodedRecord, KindRecord } from './avro-record.ts';

/** Records of the topic `elections`. */
export const electionRecord = new AvroRecord<schemas.Election>(schemas.ELECTION);

/** Records of the topic `clusters`. */
export const clusterRecord = new AvroRecord<schemas.Cluster>(schemas.CLUSTER);

/** Records of the topic `commands`, and commands in `samples`. */
export const commandRecord = new AvroRecord<schemas.Command>(schemas.COMMAND);

/** Settings in `samples`, and their outcome in `commands`. */
export const settingsRecord = new KindRecord<schemas.Settings>(SETTINGS_KIND, schemas.SETTINGS);

/** A partition's active settings in `clusters`. */
export const activeSettingsRecord = new KindRecord<schemas.SettingsInForce>(SETTINGS_KIND, schemas.SETTINGS_IN_FORCE);

/** Records of the topic `ledger`. */
export const ledgerRowRecord = new AvroRecord<schemas.LedgerRow>(schemas.LEDGER_ROW);

/** Records of the topic `tallies`. */
export const tallyRecord = new AvroRecord<schemas.Tally>(schemas.TALLY);

/** Records of the topic `partials`. */
export const partsRecord = new AvroRecord<schemas.Parts>(schemas.PARTS);

/** Alerts in the topic `alerts`. */
export const alertRecord = new AvroRecord<schemas.Alert>(schemas.ALERT);

/** Records of the topic `silences`. */
export const silenceRecord = new AvroRecord<schemas.Silence>(schemas.SILENCE);

/** Entries in the topic `nflog`. */
export const notificationEntryRecord = new AvroRecord<schemas.NotificationEntry>(schemas.NOTIFICATION_ENTRY);

/** Records of the topic `instances`. */
export const instanceReportRecord = new AvroRecord<schemas.InstanceReport>(schemas.INSTANCE_REPORT);

/** Records of the topic `members`. */
export const memberRecord = new AvroRecord<schemas.Member>(schemas.MEMBER);

const reject = new AvroRecord<schemas.Reject>(schemas.REJECT);

/** Space reserved for a reject's own fields. */
const REJECT_MARGIN_BYTES = 4096;
const MAX_DETAIL = 1000;

/** Records of the topic `rejects`. */
export const rejectRecord = {
  /** Omits the value and sets `valueOmitted` if the record would exceed `maxBytes`. */
  encode(value: Omit<schemas.Reject, 'valueOmitted'>, maxBytes: number): EncodedRecord {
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
  decode(record: Parameters<typeof reject.decode>[0]): AvroResult<schemas.Reject> {
    return reject.decode(record);
  },
};

function sizeOf(headers: schemas.Reject['headers']): number {
  return Object.entries(headers).reduce((size, [name, value]) => size + 3 * (name.length + value.length) + 20, 0);
}

function toBuffer(bytes: Uint8Array | null): Buffer | null {
  return bytes === null ? null : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Closes a reject, in `rejects`. */
export const rejectRetriedRecord = new KindRecord<schemas.RejectRetried>('retried', schemas.REJECT_RETRIED);

/** Results of the audit, in `commands`, whose readers skip what they cannot decode. */
export const auditRecord = new KindRecord<schemas.Audit>('audit', schemas.AUDIT);

/** The state of a replay, in `rejects`. */
export const replayRecord = new KindRecord<schemas.Replay>('replay', schemas.REPLAY);

/** Senders that lack an HA label. Ingest reports them in `samples`, and dedup tracks them in `clusters`. */
export const senderRecord = new KindRecord<schemas.Sender>('sender', schemas.SENDER);

/** Single agents, in `clusters`. */
export const agentRecord = new KindRecord<schemas.Agent>('agent', schemas.AGENT);

/** The highest epoch of all forgotten clusters, in `clusters`. */
export const forgottenRecord = new KindRecord<schemas.Forgotten>('forgotten', schemas.FORGOTTEN);

/** Alert groups, in `alerts`. */
export const alertGroupRecord = new KindRecord<schemas.AlertGroup>('group', schemas.ALERT_GROUP);

/** Claims, in `nflog`. */
export const notificationClaimRecord = new KindRecord<schemas.NotificationClaim>('claim', schemas.NOTIFICATION_CLAIM);

/** Flush outcomes, in `notifications`. */
export const notificationDecisionRecord = new KindRecord<schemas.NotificationDecision>(
  'decision',
  schemas.NOTIFICATION_DECISION,
);

/** The history of alerts, in `notifications`. */
export const episodeRecord = new KindRecord<schemas.Episode>('episode', schemas.EPISODE);

/** The last recorded evaluation of each rule group, in `rollups`. */
export const rollupProgressRecord = new KindRecord<schemas.RollupProgress>('progress', schemas.ROLLUP_PROGRESS);

/** Pieces of the alerts of a rule group, in `rollups`. Their bytes are compressed with snappy. */
export const alertSnapshotRecord = new KindRecord<schemas.AlertSnapshot>('alerts', schemas.ALERT_SNAPSHOT);

/** Records of the topic `window-index`. */
export const windowPartRecord = new AvroRecord<schemas.WindowPart>(schemas.WINDOW_PART);

/** The records of `window-index` whose keys begin with `coverage/`. */
export const windowCoverageRecord = new AvroRecord<schemas.WindowCoverage>(schemas.WINDOW_COVERAGE);

/** Records of the topic `rule-sets`. */
export const ruleSetRecord = new AvroRecord<schemas.RuleSet>(schemas.RULE_SET);

/** The versions of a target's entries, in `aggregate-forms`. */
export const aggregateEntriesRecord = new KindRecord<schemas.AggregateEntries>('entries', schemas.AGGREGATE_ENTRIES);

/** How a target gets a metric, in `aggregate-forms`. */
export const aggregateFormRecord = new KindRecord<schemas.AggregateForm>('form', schemas.AGGREGATE_FORM);

/** What an aggregator has done since its last record, in `aggregates`. */
export const aggregatorStepsRecord = new KindRecord<schemas.AggregatorSteps>('steps', schemas.AGGREGATOR_STEPS);

/** Pieces of an aggregator's state, in `aggregates`. */
export const aggregatorSnapshotRecord = new KindRecord<schemas.AggregatorSnapshot>(
  'snapshot',
  schemas.AGGREGATOR_SNAPSHOT,
);

/** The parts into which those pieces join. */
export const aggregatorStateRecord = new AvroRecord<schemas.AggregatorState>(schemas.AGGREGATOR_STATE);
