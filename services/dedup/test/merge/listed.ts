import type { SeriesTable } from '@tandem/prometheus/series';
import type { SamplesHeaders } from '@tandem/records';

import { Decoded } from '../../src/merge/sent/decoded.ts';
import { Listed } from '../../src/merge/sent/listed.ts';
import { BodySamples } from '../../src/output/body-samples.ts';

/** Returns a record with samples of one target. */
export function listed(replica: string, receivedAtMs: number, samples: number): Listed {
  const record = { offset: receivedAtMs, timestampMs: receivedAtMs, key: null, value: null, headers: {} };
  const pair = { cluster: 'c', replica };
  const headers: SamplesHeaders = { tenant: 'user', protocol: '1.0', pair, samples, receivedAtMs, downTargets: [] };
  return new Listed({ record, headers }, { keys: [0], counts: [samples] }, receivedAtMs);
}

/** Returns one scrape with a value for each row of a table, and adds the rows that it lacks. */
export function decodedScrape(sent: Listed, timeMs: number, values: readonly number[], table: SeriesTable): Decoded {
  const body = new BodySamples(values.length);
  body.length = values.length;
  for (const [row, value] of values.entries()) {
    body.words[4 * row] = table.rowOf(row, 0);
    body.doubles[2 * row + 1] = timeMs;
    body.doubles[body.valuesFrom + row] = value;
  }
  return new Decoded(sent, body, table);
}
