import { type TandemPeer, until } from '@tandem/testing';

import { sampleKey } from '../../../harness/data/traced-samples.ts';
import { Findings } from '../../../harness/judge/findings.ts';
import { auditDeduped } from '../../../harness/judge/log/audit-deduped.ts';
import { auditDelivery } from '../../../harness/judge/log/audit-delivery.ts';
import { auditRollups } from '../../../harness/judge/log/audit-rollups.ts';
import { auditSamples } from '../../../harness/judge/log/audit-samples.ts';
import { type BodyRecord, type LogContents, readContents } from '../../../harness/judge/log/contents.ts';
import type { NumberedSender } from '../../../harness/load/numbered-sender.ts';
import { settleAll } from '../../../harness/stage/cleanup.ts';
import { metric } from '../../../harness/stage/tandem-api.ts';
import { RollupProgress, untilDeduped } from '../../../harness/stage/topics.ts';
import { has, type OldCommit } from '../old-build.ts';
import { FAILOVER_TIMEOUT_MS, PARTITIONS, type Stage, type Store } from './stage.ts';

interface History {
  readonly commit: OldCommit;
  /** When each direction began, Unix ms. */
  readonly upgradeMs: number;
  readonly rollbackMs: number;
  /** The evaluations that today's build counted as missed during the rollback. */
  readonly missed: number;
}

export function missedBy({ url }: TandemPeer): Promise<number> {
  return metric(url, 'tandem_rollup_rule_group_iterations_missed_total');
}

interface Verdict {
  readonly findings: readonly string[];
  readonly figures: string;
}

/** Ends the load, lets the release deliver the rest, and judges the log and the store. */
export async function judge(stage: Stage, history: History): Promise<Verdict> {
  const { commit, upgradeMs, rollbackMs } = history;
  const { log, prefix, load, store } = stage;
  const senders = Object.values(stage.senders);
  await settleAll([load.stop(), ...senders.map((sender) => sender.stop())]);
  await untilDeduped(log, prefix);
  const dedupFindings = async (): Promise<Findings> => {
    const findings = new Findings(has(commit, 'evenSeams') ? [] : ['two replicas within half an interval']);
    auditDeduped(await readContents(log, prefix), FAILOVER_TIMEOUT_MS, findings);
    return findings;
  };
  await until(async () => (await dedupFindings()).lines.length === 0, {
    what: 'all of deduped',
    intervalMs: 2000,
  }).catch(() => undefined);
  const progress = new RollupProgress(log, prefix);
  const dueMs = await progress.dueMs(1000);
  await until(async () => (await progress.recordedMs()) >= dueMs, { what: 'the last evaluation', intervalMs: 250 });
  // Dedup may still hand on a standby's last samples, so each attempt reads the log again.
  const { contents, forwarded, deliveries } = await until(
    async () => {
      const arrived = [...store.deliveries];
      const keys = new Set(arrived.flatMap(({ samples }) => samples.map(sampleKey)));
      const read = await readContents(log, prefix);
      const rollups = read.rollups.map((record) => ({ ...record, partition: PARTITIONS + record.partition }));
      const due = [...read.deduped, ...rollups];
      const isDelivered = due.every(({ samples }) => samples.every((sample) => keys.has(sampleKey(sample))));
      return isDelivered && { contents: read, forwarded: due, deliveries: arrived };
    },
    { what: 'everything of deduped and rollups in the store', intervalMs: 1000 },
  );

  const findings = await dedupFindings();
  const ofLoad = withoutOtherTenants(contents);
  auditSamples(ofLoad.samples, load.ledger, findings);
  auditRollups({ ...ofLoad, rollups: settledRollups(ofLoad, history) }, findings);
  auditDelivery(deliveries, forwarded, findings);
  const missed = history.missed + (await missedBy(stage.old));
  const holes = senders.flatMap((sender) => {
    const own = judgeNumbers(sender, store, findings);
    // A release does not know which evaluations today's build still owed to a cluster that was silent.
    const isExcused = sender === stage.senders.late && missed > 0;
    for (const atMs of own) if (!isExcused) findings.add('a hole in a rule', `${sender.options.cluster}@${atMs}`);
    return own;
  });
  for (const refusal of load.ledger.refusals) findings.add('refused', refusal);
  for (const problem of store.problems) findings.add('bad request at the store', problem);
  const figures = [
    `${load.ledger.entries.size} samples`,
    `upgrade: ${describeArrivals(store, upgradeMs, rollbackMs)}`,
    `rollback: ${describeArrivals(store, rollbackMs, Infinity)}, ${holes.length} results missing`,
  ];
  return { findings: findings.lines, figures: figures.join('; ') };
}

function withoutOtherTenants(contents: LogContents): LogContents {
  const isOfLoad = ({ headers }: BodyRecord<{ readonly tenant: string }>): boolean => headers.tenant === 'anonymous';
  const { samples, deduped, rollups } = contents;
  return {
    ...contents,
    samples: samples.filter(isOfLoad),
    deduped: deduped.filter(isOfLoad),
    rollups: rollups.filter(isOfLoad),
  };
}

/**
 * Returns the results to judge. It leaves out three kinds:
 * - those for times after the last watermark;
 * - exact repeats since the rollback, because the old build resumes all rules at the slowest cluster's time;
 * - those from before the upgrade, because the old build's first results lack any cluster that has not yet sent.
 */
function settledRollups(contents: LogContents, { upgradeMs, rollbackMs }: History): LogContents['rollups'] {
  const { rollups, watermarks } = contents;
  const sinceUpgrade = rollups.filter(({ appendedMs }) => appendedMs >= upgradeMs).flatMap(({ samples }) => samples);
  const firstMs = Math.min(...sinceUpgrade.map(({ timestampMs }) => timestampMs));
  const lastMs = Math.min(...new Map(watermarks.map((one) => [one.partition, one.watermarkMs])).values());
  const known = new Set<string>();
  return rollups.flatMap((record) => {
    const samples = record.samples.filter(({ series, timestampMs, value }) => {
      const text = `${series}@${timestampMs}=${value}`;
      const isExcused = known.has(text) && record.appendedMs >= rollbackMs;
      known.add(text);
      return timestampMs <= lastMs && !isExcused;
    });
    return samples.some(({ timestampMs }) => timestampMs >= firstMs) ? { ...record, samples } : [];
  });
}

/** The store has every scrape that was acknowledged, and right results. Returns the times that lack a result. */
function judgeNumbers(sender: NumberedSender, store: Store, findings: Findings): readonly number[] {
  const numbersOf = (name: string): ReadonlySet<number> => {
    const series = `${sender.options.cluster}/${name}`;
    const samples = store.samples(series);
    for (const { timestampMs, value } of samples)
      if (timestampMs !== sender.timeOf(value)) findings.add('a wrong value', `${series}@${timestampMs}=${value}`);
    if (samples.length === 0) findings.add('a series is missing', series);
    return new Set(samples.map(({ value }) => value));
  };
  const all = Array.from({ length: sender.acknowledged }, (_, number) => number);
  const scrapes = numbersOf('scrape_number');
  for (const number of all) if (!scrapes.has(number)) findings.add('lost', `${sender.options.cluster} ${number}`);
  const results = numbersOf('number');
  const due = all.slice(Math.min(...results), Math.max(...results));
  return due.flatMap((number) => (results.has(number) ? [] : sender.timeOf(number)));
}

/** Says how many samples the store got again in a period, and how late those of the steady sender came at worst. */
function describeArrivals({ deliveries, arrivedMs }: Store, fromMs: number, untilMs: number): string {
  const known = new Set<string>();
  let repeats = 0;
  let delayMs = 0;
  for (const [at, { samples }] of deliveries.entries()) {
    const atMs = arrivedMs[at] ?? -Infinity;
    for (const sample of samples) {
      const isRepeat = known.has(sampleKey(sample));
      known.add(sampleKey(sample));
      if (atMs < fromMs || atMs >= untilMs) continue;
      if (isRepeat) repeats++;
      else if (sample.series === 'steady/scrape_number') delayMs = Math.max(delayMs, atMs - sample.timestampMs);
    }
  }
  return `${repeats} samples again, the longest delay ${Math.round(delayMs / 1000)} s`;
}
