import { CommandExit } from '@tandem/admin/command-exit';
import type { Answer, Host } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { formatTable } from '@tandem/admin/terminal/output';
import { ProgressDisplay } from '@tandem/admin/terminal/progress';
import { formatSpan, formatTime, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import { counted, unreadableNote } from '@tandem/admin/text/words';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { auditCluster, type ClusterAudit } from '../audit/audit-cluster.ts';
import type { NamedFault } from '../audit/partition-audit.ts';
import { auditSettings } from '../audit/settings.ts';
import { type ClusterName, findCluster } from '../clusters/cluster-name.ts';
import { locateCluster, readClusters } from '../clusters/read-clusters.ts';
import type { PairsConfig } from '../config.ts';
import { topicsOf } from './on-topics.ts';
import type { AUDIT } from './parameters.ts';

/** Runs `tandem ha audit`, which fails if it finds a fault. */
export function haAudit(args: Arguments<typeof AUDIT>, host: Host<PairsConfig>): Promise<Answer> {
  const { fromMs, maxListed } = args;
  const toMs = Math.min(args.nowMs, args.toMs);
  if (fromMs >= toMs) throw CommandExit.usage('--from must be in the past, and before --to');
  const progress = new ProgressDisplay(process.stderr, Date.now);
  return host.withLog(async ({ log, config }) => {
    const topics = topicsOf({ config });
    const { clusters } = await readClusters(log, topics.clusters);
    const name = findCluster(clusters, args);
    const audit = await auditCluster({
      ...name,
      ...auditSettings(config),
      log,
      topics,
      fromMs,
      toMs,
      maxListed,
      shards: locateCluster(clusters, name).shards,
      signal: new AbortController().signal,
      onProgress: (done) => progress.update({ done, total: 1 }, 'comparing input and output'),
    }).finally(() => progress.clear());
    return auditAnswer(name, audit);
  });
}

export function auditAnswer(name: ClusterName, audit: ClusterAudit): Answer {
  const { fromMs, toMs, series, counts, faults } = audit;
  const isChecked = series > 0 && fromMs < toMs;
  const total = Object.values(counts).reduce((sum, count) => sum + count, 0);
  const notes = [
    ...(audit.isStartGone ? ['the start of the range is left out: retention has removed it'] : []),
    ...(audit.isEndOpen
      ? ['the last few minutes are not fully checked yet, because dedup may still fill them: run it again later']
      : []),
    ...(total > faults.length ? [`${faults.length} of ${total} faults are listed: see --limit`] : []),
    ...unreadableNote('the cluster', audit.unreadable),
  ];
  const checked = isChecked ? { from: rfc3339(fromMs), to: rfc3339(toMs) } : null;
  const listed = faults.map(({ fromMs: from, toMs: to, sampleMs, ...fault }) => {
    return { ...fault, from: rfc3339(from), to: rfc3339(to), sample: rfc3339(sampleMs) };
  });
  const result = { ...name, ok: total === 0, checked, series, counts, faults: listed };
  const scope = `${series} series${isChecked ? ` from ${formatTime(fromMs)} to ${formatTime(toMs)}` : ''}`;
  if (total === 0) {
    const why = series === 0 ? 'dedup has read no samples of the cluster in this range' : 'the range is too recent';
    return { result, text: isChecked ? `No fault in ${scope}.` : `Nothing was checked in full: ${why}.`, notes };
  }
  const kinds = Object.entries(counts).map(([kind, count]) => `${count} ${kind}`);
  const table = formatTable(['FAULT', 'AFTER', 'WIDTH', 'REPLICA', 'SAMPLE', 'SERIES'], faults.map(rowOf));
  const hint = 'To trace one, run "tandem ha explain SERIES SAMPLE".';
  const text = `${table}\n\n${counted(total, 'fault')} (${kinds.join(', ')}) in ${scope}. ${hint}`;
  return { result, text, notes, exitCode: EXIT_CODES.failed };
}

function rowOf({ kind, fromMs, toMs, replica, sampleMs, series }: NamedFault): readonly string[] {
  const width = fromMs === null || toMs === null ? NOTHING : formatSpan(toMs - fromMs);
  return [kind, formatTime(fromMs), width, replica, formatTime(sampleMs), series ?? NOTHING];
}
