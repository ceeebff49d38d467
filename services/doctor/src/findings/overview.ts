import { perSecond } from '@tandem/admin/status/instances';
import type { Overview } from '@tandem/api/overview';

import type { MetricName } from '../reported-metrics.ts';
import { findingsOf, inOrder } from './all-findings.ts';
import { type Facts, isRunning, listed, seriesOf } from './facts.ts';
import { judgeFlows } from './flows.ts';
import { logLasting } from './log-space.ts';
import { targetNames } from './targets.ts';
import { verdictOf } from './verdict.ts';

/** Decides how the stream does. */
export function judgeOverview(facts: Facts): Overview {
  const { instances, senders, log, alerts } = facts;
  const flows = judgeFlows(facts);
  const { ingest, dedup, targets, rollup } = flows;
  const selected = seriesOf(instances, 'tandem_rollup_selected_series').reduce((sum, { value }) => sum + value, 0);
  const overview = {
    findings: inOrder(findingsOf(facts, flows)),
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
  const unchecked = uncheckedOf(facts);
  const down = targets.filter(({ flow }) => flow.health === 'failing' && (flow.ageSeconds ?? 0) > 0);
  return {
    verdict: verdictOf(overview, {
      unchecked: unchecked.length === 0 ? '' : notCheckedYet(unchecked),
      lasting: logLasting(
        facts,
        down.map(({ name }) => name),
      ),
    }),
    ...overview,
  };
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

function firstSteps({ instances, config, servesIngest }: Facts): Overview['firstSteps'] {
  const { cluster_label: clusterLabel, replica_label: replicaLabel } = config.dedup;
  const sendersPort = config.web.senders_listen_address?.port;
  const ingest = instances.find(({ isSilent, report }) => !isSilent && report.services.includes('ingest'));
  if (ingest === undefined) return null;
  const { url } = ingest.report;
  if (sendersPort === undefined) return { ingestUrl: servesIngest ? null : url, clusterLabel, replicaLabel };
  return { ingestUrl: url.replace(/:\d+$/u, `:${sendersPort}`), clusterLabel, replicaLabel };
}
