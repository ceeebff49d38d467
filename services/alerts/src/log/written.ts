import { type OutgoingRecord } from '@tandem/log';

export type Written = Pick<OutgoingRecord, 'key' | 'value' | 'headers'>;
