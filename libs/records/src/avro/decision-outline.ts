import type { LogRecord } from '@tandem/log';

import {
  NOTIFICATION_DECISION_FINGERPRINT,
  NOTIFICATION_DECISION_SCHEMA,
  type NotificationDecision,
} from '../generated/notification-decision.ts';
import { RECORD_VERSION } from '../headers/kinds.ts';
import { HEADER } from '../headers/values.ts';
import { AvroRecord, type AvroResult } from './avro-record.ts';
import { notificationDecisionRecord } from './records.ts';

const FIELDS = [
  'cluster',
  'instance',
  'writer',
  'sequence',
  'decidedAtMs',
  'groupKey',
  'receiver',
  'outcome',
] as const satisfies readonly (keyof NotificationDecision)[];

/** The identifying fields of a decision, without the labels, texts and responses that make up most of its size. */
export type DecisionOutline = Pick<NotificationDecision, (typeof FIELDS)[number]> & {
  readonly alerts: readonly Pick<NotificationDecision['alerts'][number], 'fingerprint'>[];
};

const FULL_SCHEMA = { schema: NOTIFICATION_DECISION_SCHEMA, fingerprint: NOTIFICATION_DECISION_FINGERPRINT };
const { fields, ...baseSchema } = NOTIFICATION_DECISION_SCHEMA;
const outlineFields: ReadonlySet<string> = new Set(FIELDS);

/** This reader schema skips all other fields. It is never used for writing. */
const outline = new AvroRecord<DecisionOutline>({
  schema: {
    ...baseSchema,
    fields: [
      ...fields.filter(({ name }) => outlineFields.has(name)),
      {
        name: 'alerts',
        type: {
          type: 'array',
          items: { type: 'record', name: 'DecidedAlert', fields: [{ name: 'fingerprint', type: 'string' }] },
        },
      },
    ],
  },
  fingerprint: 'outline',
  previous: [FULL_SCHEMA],
});

/** Decodes only the outline, which is much faster. Records of other versions are decoded in full. */
export function decodeDecisionOutline(record: Pick<LogRecord, 'value' | 'headers'>): AvroResult<DecisionOutline> {
  const isCurrentVersion = record.headers[HEADER.version] === String(RECORD_VERSION);
  return isCurrentVersion ? outline.decode(record) : notificationDecisionRecord.decode(record);
}
