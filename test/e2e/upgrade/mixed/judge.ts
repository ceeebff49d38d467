import { sampleKey, type TracedSample } from '../../../harness/data/traced-samples.ts';
import { Findings } from '../../../harness/judge/findings.ts';
import { auditDeduped } from '../../../harness/judge/log/audit-deduped.ts';
import { auditDelivery } from '../../../harness/judge/log/audit-delivery.ts';
import { auditRollups } from '../../../harness/judge/log/audit-rollups.ts';
import { auditSamples } from '../../../harness/judge/log/audit-samples.ts';
import type { BodyRecord, LogContents } from '../../../harness/judge/log/contents.ts';
import type { SentLedger } from '../../../harness/load/ledger.ts';
import type { Delivery } from '../../../harness/servers/flaky-receiver.ts';
import { has, type OldCommit } from '../old-build.ts';

export const FAILOVER_TIMEOUT_MS = 10_000;
export const PARTITIONS = 2;

export interface History {
  readonly commit: OldCommit;
  /** When each direction began, and when the last fault had ended, Unix ms. */
  readonly upgradeMs: number;
  readonly rollbackMs: number;
  readonly healedMs: number;
  /** The evaluations that were counted as missed during the rollback. */
  readonly missed: number;
  /** The notifications that the scenario has called for, in order, such as `Later firing`. */
  readonly duePages: readonly string[];
}

/** A cluster whose `scrape_number` counts its scrapes. The rule `number` records it. */
export interface NumberedCluster {
  readonly cluster: string;
  /** The times of its acknowledged scrapes, by their numbers. */
  readonly scrapesMs: readonly number[];
  readonly wasSilent: boolean;
}

/** What was sent, logged, stored and paged in an upgrade and its rollback. */
export interface MixedRun extends History {
  readonly ledger: SentLedger;
  readonly numbered: readonly NumberedCluster[];
  readonly contents: LogContents;
  readonly deliveries: readonly Delivery[];
  readonly badRequests: readonly string[];
  readonly pages: readonly string[];
}

export function judge(run: MixedRun): Findings {
  const { commit, contents, ledger, pages, duePages } = run;
  const findings = judgeDeduped(commit, contents);
  const ofLoad = withoutOtherTenants(contents);
  auditSamples(ofLoad.samples, ledger, findings);
  auditRollups({ ...ofLoad, rollups: settledRollups(ofLoad, run, findings) }, findings);
  const rollups = contents.rollups.map((record) => ({ ...record, partition: PARTITIONS + record.partition }));
  auditDelivery(run.deliveries, [...contents.deduped, ...rollups], findings);
  const stored = run.deliveries.flatMap(({ samples }) => samples);
  judgeRepeats(commit, stored, findings);
  for (const cluster of run.numbered) judgeNumbers(cluster, stored, run, findings);
  for (const refusal of ledger.refusals) findings.add('refused', refusal);
  for (const problem of run.badRequests) findings.add('bad request at the store', problem);
  if (pages.join() !== duePages.join()) findings.add('not the pages that were due', `[${pages.join(', ')}]`);
  return findings;
}

export function judgeDeduped(commit: OldCommit, contents: LogContents): Findings {
  const findings = new Findings(has(commit, 'evenSeams') ? [] : ['two replicas within half an interval']);
  auditDeduped(contents, FAILOVER_TIMEOUT_MS, findings);
  return findings;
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

/** Returns the results to judge, and counts the others as excused. */
function settledRollups(contents: LogContents, history: History, { excuses }: Findings): LogContents['rollups'] {
  const { commit, rollbackMs } = history;
  const firstMs = firstJudgedMs(contents, history);
  const lastMs = Math.min(...new Map(contents.watermarks.map((one) => [one.partition, one.watermarkMs])).values());
  const known = new Set<string>();
  return contents.rollups.flatMap((record) => {
    // An early build resumes all rules at the slowest cluster's time.
    const mayRepeat = !has(commit, 'exactHandover') && record.appendedMs >= rollbackMs;
    const samples = record.samples.filter(({ series, timestampMs, value }) => {
      const text = `${series}@${timestampMs}=${value}`;
      const isRepeat = mayRepeat && known.has(text);
      known.add(text);
      if (isRepeat) excuses.add('a result that an early build recorded again');
      else if (timestampMs > lastMs) excuses.add('a result ahead of the last watermark');
      return !isRepeat && timestampMs <= lastMs;
    });
    if (samples.some(({ timestampMs }) => timestampMs >= firstMs)) return { ...record, samples };
    excuses.add('a result from the start of the installation', samples.length);
    return [];
  });
}

/**
 * Rules cannot wait for a series that has never been sent, so results count once the log has every series. Those of an
 * early build count from the upgrade on.
 */
function firstJudgedMs({ samples, rollups }: LogContents, { commit, upgradeMs }: History): number {
  const sinceUpgrade = rollups.filter(({ appendedMs }) => appendedMs >= upgradeMs).flatMap((record) => record.samples);
  const upgradedMs = Math.min(...sinceUpgrade.map(({ timestampMs }) => timestampMs));
  if (!has(commit, 'exactHandover')) return upgradedMs;
  const arrivedMs = new Map<string, number>();
  for (const record of samples.toReversed())
    for (const { series, replica } of record.samples) arrivedMs.set(`${series} ${replica}`, record.appendedMs);
  return Math.min(upgradedMs, Math.max(...arrivedMs.values()));
}

/** Nothing crashes, so the store gets nothing twice. */
function judgeRepeats(commit: OldCommit, stored: readonly TracedSample[], findings: Findings): void {
  const known = new Set<string>();
  for (const key of stored.map(sampleKey)) {
    if (!known.has(key)) known.add(key);
    else if (has(commit, 'exactHandover')) findings.add('stored twice', key);
    else findings.excuses.add('a sample that was sent again beside an early build');
  }
}

/** The store has every scrape that was acknowledged, and the right result for each from the upgrade to the end. */
function judgeNumbers(
  { cluster, scrapesMs, wasSilent }: NumberedCluster,
  stored: readonly TracedSample[],
  { commit, upgradeMs, healedMs, missed }: History,
  findings: Findings,
): void {
  const timesOf = (name: string): ReadonlySet<number> => {
    const samples = stored.filter(({ series }) => series === `${cluster}/${name}`);
    for (const { series, timestampMs, value } of samples)
      if (timestampMs !== scrapesMs[value]) findings.add('a wrong value', `${series}@${timestampMs}=${value}`);
    if (samples.length === 0) findings.add('a series is missing', `${cluster}/${name}`);
    return new Set(samples.map(({ timestampMs }) => timestampMs));
  };
  const scrapes = timesOf('scrape_number');
  for (const atMs of scrapesMs) if (!scrapes.has(atMs)) findings.add('lost', `${cluster}@${atMs}`);
  const results = timesOf('number');
  const fromMs = Math.min(upgradeMs, ...results);
  const toMs = Math.max(healedMs, ...results);
  // An early build does not know which evaluations today's build still owed to a cluster that was silent.
  const mayHaveHoles = !has(commit, 'exactHandover') && wasSilent && missed > 0;
  for (const atMs of scrapesMs) {
    if (atMs < fromMs || atMs > toMs || results.has(atMs)) continue;
    if (mayHaveHoles) findings.excuses.add('a result that an early build skipped for a silent cluster');
    else findings.add('a hole in a rule', `${cluster}@${atMs}`);
  }
}
