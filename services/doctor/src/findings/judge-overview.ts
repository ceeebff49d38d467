import { exposureFindings } from '@tandem/access';
import { perSecond, seriesOf } from '@tandem/admin/status/instances';
import type { MetricName } from '@tandem/admin/status/reported-metrics';
import type { Finding } from '@tandem/api/common';
import { plural } from '@tandem/api/format';
import type { Overview } from '@tandem/api/overview';

import { restartFindings } from './compare-instances.ts';
import { type Facts, isRunning, listed } from './facts.ts';
import { instanceFindings, logFindings, metricFindings } from './findings.ts';
import { dedupFlow, ingestFlow, rollupFlow, targetFlow } from './flows.ts';
import { noTargetFindings } from './target-findings.ts';

/** Decides how the stream does. Among findings of one health, causes come before their effects. */
export function judgeOverview(facts: Facts): Overview {
  const { instances, senders, log, alerts, configured } = facts;
  const ingest = ingestFlow(facts);
  const dedup = dedupFlow(facts);
  const targets = targetNames(facts).map((name) => ({ name, ...targetFlow(facts, name) }));
  const rollup = configured.hasRollups || isRunning(facts, 'rollup') ? rollupFlow(facts) : undefined;
  const all = [
    ...logFindings(facts),
    ...[ingest, dedup, ...targets, rollup].flatMap((judged) => judged?.findings ?? []),
    ...metricFindings(facts),
    ...restartFindings(instances),
    ...(facts.problem?.kind === 'away' ? [] : instanceFindings(facts)),
    ...(facts.siteFindings ?? []),
    // Every cluster looks silent while nothing reaches dedup.
    ...([ingest, dedup].some(({ flow }) => flow.health === 'failing') ? [] : facts.pairFindings),
    ...(isRunning(facts, 'dedup') ? noTargetFindings(targets, rollup !== undefined) : []),
  ];
  const distinct = [...new Map(all.map((finding) => [finding.problem, finding])).values()];
  const selected = seriesOf(instances, 'tandem_rollup_selected_series').reduce((sum, { value }) => sum + value, 0);
  const overview = {
    findings: distinct.toSorted((a, b) => Number(b.health === 'failing') - Number(a.health === 'failing')),
    senders,
    log,
    ingest: ingest.flow,
    dedup: dedup.flow,
    emittedPerSecond: isRunning(facts, 'dedup')
      ? perSecond(seriesOf(instances, 'tandem_dedup_emitted_samples_total'))
      : null,
    targets: targets.map(({ name, flow }) => ({ name, flow })),
    rollup: rollup === undefined ? null : { series: isRunning(facts, 'rollup') ? selected : null, flow: rollup.flow },
    alerts,
    firstSteps: senders.clusters === 0 && ingest.flow.ageSeconds === null ? firstSteps(facts) : null,
  };
  // The verdict is about the stream, and a standing warning would hide it.
  return {
    verdict: verdictOf(overview, uncheckedOf(facts)),
    ...overview,
    findings: [...overview.findings, ...openToPages(facts)],
  };
}

function openToPages({ instances }: Facts): readonly Finding[] {
  const open = seriesOf(instances, 'tandem_web_open_to_pages').filter(({ value }) => value === 1);
  return exposureFindings(open.map(({ labels }) => labels['key'] ?? ''));
}

/** A running forward knows its targets better than this process' configuration does. */
export function targetNames({ instances, configured }: Facts): readonly string[] {
  const reported = seriesOf(instances, 'tandem_forward_claimed_partitions').flatMap(
    ({ labels }) => labels['target'] ?? [],
  );
  return [...new Set(reported.length > 0 ? reported : configured.targets)].sort();
}

/** Lists the steps of the stream that no sample has been seen to take since the instances started. */
export function uncheckedOf(facts: Facts): readonly string[] {
  const lacks = (name: MetricName, labels = {}): boolean =>
    !seriesOf(facts.instances, name, labels).some(({ value }) => value > 0);
  const waiting = targetNames(facts).filter((target) => lacks('tandem_forward_samples_total', { target }));
  return [
    ...(lacks('tandem_ingest_samples_total') && lacks('tandem_ingest_histograms_total') ? ['samples arrive'] : []),
    ...(lacks('tandem_dedup_dropped_samples_total', { reason: 'standby' }) ? ['a pair is deduplicated'] : []),
    ...(waiting.length > 0 ? [`samples reach ${listed(waiting)}`] : []),
  ];
}

export function notCheckedYet(unchecked: readonly string[]): string {
  return `Not checked yet: ${unchecked.map((step) => `that ${step}`).join(', and ')}.`;
}

function firstSteps({ instances, configured }: Facts): Overview['firstSteps'] {
  const { servesIngest, sendersPort, clusterLabel, replicaLabel } = configured;
  const ingest = instances.find(({ isSilent, report }) => !isSilent && report.services.includes('ingest'));
  if (ingest === undefined) return null;
  const { url } = ingest.report;
  if (sendersPort === undefined) return { ingestUrl: servesIngest ? null : url, clusterLabel, replicaLabel };
  return { ingestUrl: url.replace(/:\d+$/u, `:${sendersPort}`), clusterLabel, replicaLabel };
}

/** Screen readers announce each new sentence, so it holds no figure that keeps changing. */
function verdictOf(
  { findings, ingest, targets }: Omit<Overview, 'verdict'>,
  unchecked: readonly string[],
): Overview['verdict'] {
  const [worst, ...others] = findings;
  if (worst !== undefined) return { health: worst.health, sentence: withCount(worst, others.length) };
  if (ingest.health === 'idle') return { health: 'idle', sentence: 'Tandem is running, and waits for samples.' };
  if (unchecked.length > 0) return { health: 'idle', sentence: `Samples arrive. ${notCheckedYet(unchecked)}` };
  const delivery =
    targets.length === 0
      ? 'and rules are evaluated'
      : `and ${plural(targets.length, 'target keeps', 'targets keep')} up`;
  return { health: 'ok', sentence: `All is well: samples arrive, ${delivery}.` };
}

function withCount({ problem }: Finding, more: number): string {
  return more === 0 ? problem : `${problem.replace(/\.$/u, '')} (and ${plural(more, 'more finding')}).`;
}
