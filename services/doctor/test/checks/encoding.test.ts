import { expect, test } from '@jest/globals';
import { instanceOf, type MetricFields } from '@tandem/admin/test/reports';

import type { Check } from '../../src/checks/check.ts';
import { adviseOnEncoding } from '../../src/checks/encoding.ts';
import { reportedFacts } from '../../src/findings/facts.ts';
import { configFromText } from '../config.ts';

function samples(protocol: string, perSecond: number): MetricFields {
  return { tandem_ingest_samples_total: [{ labels: { protocol }, perSecond }] };
}

/** A pair sends 40 GiB a day, of which a separate dedup writes half again. */
function adviceWith(changes: MetricFields, encoding: 'snappy' | 'compact' = 'snappy'): readonly Check[] {
  const ingest = instanceOf({
    ...samples('v1', 10_000),
    tandem_ingest_record_bytes_total: [{ perSecond: (40 * 2 ** 30) / 86_400 }],
    ...changes,
  });
  const dedup = instanceOf({
    tandem_dedup_received_samples_total: [{ perSecond: 10_000 }],
    tandem_dedup_emitted_samples_total: [{ perSecond: 5000 }],
  });
  const reports = { instances: [ingest, dedup], problem: null, recent: () => [] };
  return adviseOnEncoding(reportedFacts(configFromText('', { driver: 'kafka', encoding }), reports));
}

test.each([
  ['v1', /save about 47.1 GiB of the 60 GiB a day that go to Kafka/u],
  ['v2', /save about 19.6 GiB of the 60/u],
])('a large installation whose senders use %s learns what compact would save, without a warning', (protocol, text) => {
  expect(adviceWith(samples(protocol, 10_000))).toMatchObject([{ state: 'ok', summary: expect.stringMatching(text) }]);
});

test('an installation that is small, or writes compact already, gets no advice', () => {
  expect(adviceWith(samples('v1', 9999))).toEqual([]);
  expect(adviceWith({}, 'compact')).toEqual([]);
});
