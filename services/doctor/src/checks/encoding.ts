import { type Instance, perSecond } from '@tandem/admin/status/instances';
import { formatBytes } from '@tandem/api/format';

import { type Facts, seriesOf } from '../findings/facts.ts';
import { type Check, checkOf } from './check.ts';

const DAY_SECONDS = 86_400;
/** A pair that scrapes 100,000 series every 15 seconds sends a little more. */
const LARGE_SAMPLES_PER_SECOND = 10_000;
/** The bytes of a delivered sample, as `bench -- paced` has measured them. Only their proportions matter here. */
const V1_BYTES = { snappy: 116, compact: 25 };
const V2_BYTES = { snappy: 55, compact: 37 };

/**
 * Tells a large installation what `compact` would save, and others nothing. It is no warning, because whoever reads
 * the topics with programs of their own has to stay with `snappy`.
 */
export function adviseOnEncoding({ instances, config }: Facts): readonly Check[] {
  if (config.stream.encoding === 'compact') return [];
  const samples = perSecond(seriesOf(instances, 'tandem_ingest_samples_total'));
  if (samples < LARGE_SAMPLES_PER_SECOND) return [];
  // OTLP counts as remote write 2.0, which promises less.
  const v1 = perSecond(seriesOf(instances, 'tandem_ingest_samples_total', { protocol: 'v1' }));
  const weigh = (encoding: 'snappy' | 'compact'): number =>
    v1 * V1_BYTES[encoding] + (samples - v1) * V2_BYTES[encoding];
  const savedShare = 1 - weigh('compact') / weigh('snappy');
  const receivedBytes = DAY_SECONDS * perSecond(seriesOf(instances, 'tandem_ingest_record_bytes_total'));
  const dailyBytes = receivedBytes * (1 + emittedShare(instances));
  const where = config.stream.driver === 'kafka' ? 'Kafka, before replication' : 'the disk';
  const saving = `about ${formatBytes(dailyBytes * savedShare)} of the ${formatBytes(dailyBytes)} a day`;
  const summary = `snappy; "stream.encoding: compact" would save ${saving} that go to ${where}, for more CPU`;
  return [checkOf('encoding', { summary, findings: [] })];
}

/** Dedup writes this share of the samples to the log once more: half of a pair's, and all of a single agent's. */
function emittedShare(instances: readonly Instance[]): number {
  const received = perSecond(seriesOf(instances, 'tandem_dedup_received_samples_total'));
  const emitted = perSecond(seriesOf(instances, 'tandem_dedup_emitted_samples_total'));
  return received === 0 ? 0 : Math.min(1, emitted / received);
}
