import type { LogRecord } from '@tandem/log';

import { NOTIFICATION_DECISION } from '../generated/schemas.ts';
import { RECORD_VERSION } from '../headers/kinds.ts';
import { HEADER } from '../headers/values.ts';
import { array, record, stored, string, type TypeOf } from '../shapes.ts';
import { AvroRecord, type AvroResult } from './avro-record.ts';
import { notificationDecisionRecord } from './records.ts';

const { cluster, instance, writer, sequence, decidedAtMs, groupKey, receiver, outcome } = NOTIFICATION_DECISION.fields;
const alerts = array(record('DecidedAlert', { fingerprint: string }));
const fields = { cluster, instance, writer, sequence, decidedAtMs, groupKey, receiver, outcome, alerts };
/** This reader schema skips all other fields. It is never used for writing. */
const OUTLINE = stored('NotificationDecision', 'outline', fields);

/** The identifying fields of a decision, without the labels, texts and responses that make up most of its size. */
export type DecisionOutline = TypeOf<typeof OUTLINE>;

const outline = new AvroRecord<DecisionOutline>({ ...OUTLINE, previous: [NOTIFICATION_DECISION] });

/** Decodes only the outline, which is much faster. Records of other versions are decoded in full. */
export function decodeDecisionOutline(record: Pick<LogRecord, 'value' | 'headers'>): AvroResult<DecisionOutline> {
  const isCurrentVersion = record.headers[HEADER.version] === String(RECORD_VERSION);
  return isCurrentVersion ? outline.decode(record) : notificationDecisionRecord.decode(record);
}
