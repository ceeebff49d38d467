import type { Buffer } from 'node:buffer';

import type { LogRecord } from '@tandem/log';
import avro from 'avsc';

import { NOTIFICATION_DECISION } from '../generated/schemas.ts';
import { array, record, stored, string, type TypeOf } from '../shapes.ts';
import { AvroRecord, type AvroResult } from './avro-record.ts';

const { cluster, instance, writer, sequence, decidedAtMs, groupKey, receiver, outcome } = NOTIFICATION_DECISION.fields;
const alerts = array(record('DecidedAlert', { fingerprint: string }));
const fields = { cluster, instance, writer, sequence, decidedAtMs, groupKey, receiver, outcome, alerts };
/** This reader schema skips all other fields. It is never used for writing. */
const OUTLINE = stored('NotificationDecision', 'outline', fields);

/** The identifying fields of a decision, without the labels, texts and responses that make up most of its size. */
export type DecisionOutline = TypeOf<typeof OUTLINE>;

const decisions = new AvroRecord(NOTIFICATION_DECISION);
let readOutline: ((body: Buffer) => DecisionOutline) | undefined;

/** Decodes only the outline, which is much faster. */
export function decodeDecisionOutline(record: Pick<LogRecord, 'value' | 'headers'>): AvroResult<DecisionOutline> {
  return decisions.decodeWith(record, (readOutline ??= compileReader()));
}

function compileReader(): (body: Buffer) => DecisionOutline {
  const outline = avro.Type.forSchema(OUTLINE.schema as avro.Schema);
  const resolver = outline.createResolver(avro.Type.forSchema(NOTIFICATION_DECISION.schema as avro.Schema));
  return (body) => outline.fromBuffer(body, resolver) as DecisionOutline;
}
