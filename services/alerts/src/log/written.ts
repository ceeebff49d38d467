import { type OutgoingRecord } from '@tandem/log';

/** Key, value and headers of a record. */
export type Written = Pick<OutgoingRecord, 'key' | 'value' | 'headers'>;
