import type { LogRecord } from '@tandem/log';
import { rejectRecord } from '@tandem/records';

import type { PartitionContext } from '../context.ts';
import type { Transaction } from './transaction.ts';

/** Writes a record that cannot be processed to `rejects`. Processing continues with the next record. */
export function writeReject(
  context: PartitionContext,
  record: LogRecord,
  transaction: Transaction,
  reason: string,
  detail: string,
): void {
  const { topics, scope, partition, settings, metrics, logger } = context;
  const { offset } = record;
  const source = { sourceTopic: topics[scope], sourcePartition: partition, sourceOffset: offset };
  const encoded = rejectRecord.encode({ ...record, ...source, by: 'dedup', reason, detail }, settings.maxRecordBytes);
  transaction.write({ topic: topics.rejects, partition, key: new TextEncoder().encode(topics[scope]), ...encoded });
  transaction.afterCommit(() => {
    metrics.rejects.inc({ reason });
    logger.warn(
      { partition, offset, reason, detail },
      scope === 'samples' ? 'record rejected' : 'heartbeat record rejected',
    );
  });
}
