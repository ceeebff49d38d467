import { CommandExit } from '@tandem/admin/command-exit';
import { countFlag, timeFlag } from '@tandem/admin/command/flags';
import type { Host } from '@tandem/admin/command/host';
import { formatJson, formatTable, printReport, type Report } from '@tandem/admin/terminal/output';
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
import { takeCluster } from './cluster-operand.ts';
import { withLog } from './with-log.ts';

interface HaAuditFlags {
  readonly tenant?: string;
  readonly from: string;
  readonly to: string;
  readonly limit: string;
  readonly json?: boolean;
}

/** Runs `tandem ha audit`. Returns 1 if it finds a fault. */
export async function haAudit(args: readonly string[], flags: HaAuditFlags, host: Host<PairsConfig>): Promise<number> {
  const nowMs = Date.now();
  const fromMs = timeFlag('--from', flags.from, nowMs) ?? 0;
  const toMs = Math.min(nowMs, timeFlag('--to', flags.to, nowMs) ?? nowMs);
  if (fromMs >= toMs) throw CommandExit.usage('--from must be in the past, and before --to');
  const maxListed = countFlag('--limit', flags.limit);
  const { cluster, argv } = takeCluster(host, args);
  const progress = new ProgressDisplay(process.stderr, Date.now);
  return withLog(host, argv, async (log, topics, config) => {
    const { clusters } = await readClusters(log, topics.clusters);
    const name = findCluster(clusters, { tenant: flags.tenant, cluster });
    const audit = await auditCluster({
      ...{ ...name, ...auditSettings(config), log, topics, fromMs, toMs, maxListed },
      ...{ shards: locateCluster(clusters, name).shards, signal: new AbortController().signal },
      onProgress: (done) => progress.update({ done, total: 1 }, 'comparing input and output'),
    }).finally(() => progress.clear());
    const { text, notes } = auditReport(name, audit, flags.json === true);
    printReport({ text, notes: [...notes, ...unreadableNote('the cluster', audit.unreadable)] });
    return faultsIn(audit) > 0 ? EXIT_CODES.failed : 0;
  });
}

function faultsIn({ counts }: ClusterAudit): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0);
}

export function auditReport(name: ClusterName, audit: ClusterAudit, json: boolean): Report {
  const { fromMs, toMs, series, counts, faults } = audit;
  const isChecked = series > 0 && fromMs < toMs;
  const total = faultsIn(audit);
  const notes = [
    ...(audit.isStartGone ? ['the start of the range is left out: retention has removed it'] : []),
    ...(audit.isEndOpen ? ['the end of the range is not fully checked: dedup may still fill it'] : []),
    ...(total > faults.length ? [`${faults.length} of ${total} faults are listed: see --limit`] : []),
  ];
  if (json) {
    const checked = isChecked ? { from: rfc3339(fromMs), to: rfc3339(toMs) } : null;
    const listed = faults.map(({ fromMs: from, toMs: to, sampleMs, ...fault }) => {
      return { ...fault, from: rfc3339(from), to: rfc3339(to), sample: rfc3339(sampleMs) };
    });
    return { text: formatJson({ ...name, ok: total === 0, checked, series, counts, faults: listed }), notes };
  }
  const scope = `${series} series${isChecked ? ` from ${formatTime(fromMs)} to ${formatTime(toMs)}` : ''}`;
  if (total === 0) {
    const why = series === 0 ? 'dedup has read no samples of the cluster in this range' : 'the range is too recent';
    return { text: isChecked ? `No gap in ${scope}.` : `Nothing was checked in full: ${why}.`, notes };
  }
  const kinds = Object.entries(counts).map(([kind, count]) => `${count} ${kind}`);
  const table = formatTable(['FAULT', 'AFTER', 'WIDTH', 'REPLICA', 'SAMPLE', 'SERIES'], faults.map(rowOf));
  const hint = 'To trace one, run "tandem ha explain SERIES SAMPLE".';
  return { text: `${table}\n\n${counted(total, 'fault')} (${kinds.join(', ')}) in ${scope}. ${hint}`, notes };
}

function rowOf({ kind, fromMs, toMs, replica, sampleMs, series }: NamedFault): readonly string[] {
  const width = fromMs === null || toMs === null ? NOTHING : formatSpan(toMs - fromMs);
  return [kind, formatTime(fromMs), width, replica, formatTime(sampleMs), series ?? NOTHING];
}
