// The checks of the pairs. `services/pairs` makes their findings.
import type { Instance } from '@tandem/admin/status/instances';
import type { Finding } from '@tandem/api/common';
import { auditScope, plural } from '@tandem/api/format';
import type { Pair, PairAudit } from '@tandem/api/pairs';
import { MAX_LISTED, pairFindings, type PairsSnapshot } from '@tandem/pairs';

import type { DoctorConfig } from '../config.ts';
import { seriesOf } from '../findings/facts.ts';
import type { Outcome } from './check.ts';

export function judgeSenders(
  { pairs, counts, agents, strays }: Pick<PairsSnapshot, 'pairs' | 'counts' | 'agents' | 'strays'>,
  instances: readonly Instance[],
): Outcome {
  if (seriesOf(instances, 'tandem_log_disk_full').some(({ value }) => value > 0)) {
    return { skipped: 'the log is full and refuses their samples: see "space"' };
  }
  if (counts.clusters + agents + strays.length === 0) return { skipped: 'no sender with both labels has been seen' };
  const ofPairs = `${plural(counts.clusters, 'cluster')} with ${plural(counts.replicas, 'replica')}`;
  const ofAgents = plural(agents, 'single agent');
  const summary = agents === 0 ? ofPairs : counts.clusters === 0 ? ofAgents : `${ofPairs}, and ${ofAgents}`;
  return { summary, findings: [...pairFindingsOn(pairs, 'senders'), ...strays] };
}

export function judgeAudit({ dedup }: DoctorConfig, { pairs, auditOf }: PairsSnapshot): Outcome {
  const audits = pairs.flatMap((pair) => auditOf(pair) ?? []);
  if (audits.length === 0) return judgeUnaudited(dedup);
  const sum = (valueOf: (audit: PairAudit) => number): number => audits.reduce((all, one) => all + valueOf(one), 0);
  const faults = sum((audit) => audit.faults);
  const checkedMs = sum((audit) => audit.checkedMs);
  const seriesShare = checkedMs === 0 ? 1 : sum((audit) => audit.seriesShare * audit.checkedMs) / checkedMs;
  const scope = auditScope({ checkedMs: checkedMs / audits.length, seriesShare });
  const faulty = audits.filter((audit) => audit.faults > 0);
  const clusters = `${(faults === 0 ? audits : faulty).length} of ${plural(pairs.length, 'cluster')}`;
  const off = dedup.audit ? '' : 'switched off; before that, ';
  const summary = `${off}${faults === 0 ? 'no fault' : plural(faults, 'fault')} in ${clusters} (${scope})`;
  const differing = audits.flatMap(({ findings }) => findings);
  const more = differing.length > MAX_LISTED ? `; targets differ by replica in ${differing.length} clusters` : '';
  return { summary: summary + more, findings: [...pairFindingsOn(pairs, 'audit'), ...differing.slice(0, MAX_LISTED)] };
}

/** A result is waited for only if the settings lead to one. */
function judgeUnaudited(dedup: DoctorConfig['dedup']): Outcome {
  if (!dedup.audit) return { summary: 'switched off', findings: [] };
  if (dedup.audit_budget === 0) return { summary: 'set to check only around elections', findings: [] };
  return { skipped: 'not checked yet' };
}

/** The checks that have a verdict of their own. The others are those of `senders`. */
const CHECK_OF: Readonly<Record<string, string>> = { 'clock ahead': 'clocks', gaps: 'audit' };

export function pairFindingsOn(pairs: readonly Pair[], check: string): readonly Finding[] {
  return pairFindings(
    pairs.map((pair) => ({
      ...pair,
      findings: pair.findings.filter(({ verdict }) => (CHECK_OF[verdict] ?? 'senders') === check),
    })),
  );
}
