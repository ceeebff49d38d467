import type { SamplesHeaders } from '@tandem/records';

import { sampleKey, type TracedSample } from '../../data/traced-samples.ts';
import type { SentLedger } from '../../load/ledger.ts';
import type { Findings } from '../findings.ts';
import type { BodyRecord } from './contents.ts';

/**
 * Checks that `samples` holds every acknowledged sample, with first copies in order, and nothing that was not sent.
 */
export function auditSamples(
  records: readonly BodyRecord<SamplesHeaders>[],
  ledger: SentLedger,
  findings: Findings,
): void {
  const audit = new SamplesAudit(ledger, findings);
  for (const record of records) audit.record(record);
  audit.end();
}

class SamplesAudit {
  readonly #ledger: SentLedger;
  readonly #findings: Findings;
  readonly #seen = new Set<string>();
  /** The key is series and replica. */
  readonly #newestMs = new Map<string, number>();

  constructor(ledger: SentLedger, findings: Findings) {
    this.#ledger = ledger;
    this.#findings = findings;
  }

  record(record: BodyRecord<SamplesHeaders>): void {
    const at = `${record.partition}/${record.offset}`;
    auditOwner(record, at, this.#findings);
    for (const sample of record.samples) {
      const entry = this.#ledger.entry(sample);
      const where = `${sampleKey(sample)} at ${at}`;
      if (entry?.value !== sample.value) this.#findings.add('in samples, never sent', `${where}: ${sample.value}`);
      if (this.#isLate(sample) && entry?.acknowledged === true) {
        this.#findings.add('acknowledged, but out of order in samples', where);
      }
    }
  }

  end(): void {
    for (const [key, { acknowledged }] of this.#ledger.entries) {
      if (acknowledged && !this.#seen.has(key)) this.#findings.add('acknowledged, not in samples', key);
    }
  }

  /** Reports whether the first copy of a sample follows a newer sample from the same sender. */
  #isLate(sample: TracedSample): boolean {
    const key = sampleKey(sample);
    if (this.#seen.has(key)) return false;
    this.#seen.add(key);
    const sender = `${sample.series}{${sample.replica}}`;
    const newest = this.#newestMs.get(sender) ?? -Infinity;
    if (sample.timestampMs > newest) this.#newestMs.set(sender, sample.timestampMs);
    return sample.timestampMs < newest;
  }
}

/** The headers must name the replica that sent the samples. */
function auditOwner({ headers, samples }: BodyRecord<SamplesHeaders>, at: string, findings: Findings): void {
  const replica = headers.pair?.replica ?? '';
  const cluster = headers.pair?.cluster ?? '-';
  const isOwn = (sample: TracedSample): boolean =>
    sample.replica === replica && sample.series.startsWith(`${cluster}/`);
  if (!samples.every(isOwn)) findings.add('headers contradict the body', at);
}
