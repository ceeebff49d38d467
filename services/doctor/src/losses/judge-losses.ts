import type { Instances } from '@tandem/admin/status/instances';
import { formatTime } from '@tandem/admin/text/times';
import type { Finding } from '@tandem/api/common';
import { formatSeconds, plural } from '@tandem/api/format';
import type { Losses } from '@tandem/api/overview';
import type { PairAudit } from '@tandem/api/pairs';
import type { RejectRow, Rejects } from '@tandem/api/system';
import { MAYBE_REPEAT } from '@tandem/forward';
import type { Undelivered } from '@tandem/forward/admin';

import { listed } from '../findings/facts.ts';
import { countedLosses, gapsAhead, uptimeMsOf } from './counted-losses.ts';
import type { Drops } from './ledger-drops.ts';
import { DAY_MS, type Loss, sumOf } from './loss.ts';

/** A source is undefined if it could not be read. */
export interface LossEvidence extends Pick<Instances, 'instances' | 'problem'> {
  /** By `tenant/cluster`. Null for a pair that has no result. */
  readonly audits: ReadonlyMap<string, Pick<PairAudit, 'faults'> | null> | undefined;
  readonly ledger: Drops | undefined;
  readonly rejects: Omit<Rejects, 'total'> | undefined;
  readonly undelivered: readonly Undelivered[] | undefined;
  readonly nowMs: number;
}

/** Joins the audit, the ledger, the rejects, the backlogs of removed stores and the counters into one answer. */
export function judgeLosses(evidence: LossEvidence): Losses {
  const { instances, ledger } = evidence;
  const losses = [
    ...countedLosses(instances, new Set(ledger?.drops.map(({ reason }) => reason))),
    ...gapsAhead(instances),
    ...ledgerLosses(evidence),
    ...auditLosses(evidence),
    ...rejectLosses(evidence),
    ...undeliveredLosses(evidence),
  ];
  const unread = unreadSources(evidence);
  const none =
    unread.length === 0 ? 'No loss was found in the last 24 hours.' : 'No loss was found in what could be read.';
  const verb = losses.every(({ isUnsure }) => isUnsure === true) ? 'may have been' : 'were';
  return {
    answer: losses.length === 0 ? none : `Samples ${verb} lost in the last 24 hours.`,
    findings: losses.map(findingOf),
    limits: [...(unread.length === 0 ? [] : [`Not read in full: ${unread.join(', ')}.`]), ...blindSpots(evidence)],
  };
}

/** A loss that goes on has a failing finding elsewhere. One that is over must not fail `doctor` for a day. */
function findingOf({ what, agoMs, remedy, link }: Loss): Finding {
  const when = agoMs === undefined ? '' : `, last ${formatSeconds(Math.max(0, Math.round(agoMs / 1000)))} ago`;
  return { health: 'warning', problem: `${what}${when}.`, remedy, ...(link === undefined ? {} : { link }) };
}

function ledgerLosses({ ledger, nowMs }: LossEvidence): readonly Loss[] {
  return Array.from(
    Map.groupBy(ledger?.drops ?? [], ({ reason }) => reason),
    ([reason, drops]) => {
      const count = plural(
        sumOf(drops, ({ samples }) => samples),
        'sample',
      );
      return {
        what: `Tandem dropped ${count} (${reason})`,
        agoMs: nowMs - Math.max(...drops.map(({ minuteMs }) => minuteMs)),
        remedy: `The senders include ${listed(drops.flatMap(({ clusters }) => [...clusters]))}. "tandem ha ledger CLUSTER --range 24h --by minute" shows when.`,
        link: '#/pairs',
      };
    },
  );
}

function auditLosses({ audits }: LossEvidence): readonly Loss[] {
  const faulty = [...(audits ?? [])].filter(([, audit]) => audit !== null && audit.faults > 0);
  if (faulty.length === 0) return [];
  const count = plural(
    sumOf(faulty, ([, audit]) => audit?.faults ?? 0),
    'fault',
  );
  const what = `The audit found ${count} in ${listed(faulty.map(([name]) => name))}`;
  return [{ what, remedy: '"tandem ha audit CLUSTER" names the series.', link: '#/pairs' }];
}

function recentRejects({ rejects, nowMs }: LossEvidence): readonly RejectRow[] {
  return rejects?.rejects.filter(({ rejectedAtMs }) => nowMs - rejectedAtMs < DAY_MS) ?? [];
}

/** A restart or a timeout causes these in a healthy installation. */
function mayBeRepeat({ detail }: RejectRow): boolean {
  return detail.startsWith(MAYBE_REPEAT);
}

/** Dedup has kept these samples back only because they came late. */
const LATE_REASONS: readonly string[] = ['out-of-order', 'too-late'];

/** A store may have kept a part of a request that it refused, so the samples are an upper bound. */
function rejectLosses(evidence: LossEvidence): readonly Loss[] {
  const { rejects, nowMs } = evidence;
  const recent = recentRejects(evidence).filter((row) => !mayBeRepeat(row));
  return Array.from(
    Map.groupBy(recent, ({ by }) => by),
    ([by, rows]) => {
      const target = rows[0]?.target ?? null;
      const isCounted = rejects?.isComplete === true && rows.every(({ samples }) => samples !== null);
      const size = isCounted
        ? ` with up to ${plural(
            sumOf(rows, ({ samples }) => samples ?? 0),
            'sample',
          )}`
        : '';
      const fate = target === null ? `could not be processed by ${by}` : `did not get into ${target}`;
      const canRetry = target !== null || rows.some(({ reason }) => LATE_REASONS.includes(reason));
      return {
        what: `${plural(rows.length, 'record')}${size} ${fate} (${listed(rows.map(({ reason }) => reason))})`,
        agoMs: nowMs - Math.max(...rows.map(({ rejectedAtMs }) => rejectedAtMs)),
        remedy: `"tandem rejects list" says why.${canRetry ? ' "tandem rejects retry" sends them again.' : ''}`,
        link: '#/system/rejects',
      };
    },
  );
}

/** The samples may not be missed, because the store may be gone for good. */
function undeliveredLosses({ undelivered = [] }: LossEvidence): readonly Loss[] {
  return undelivered.map(({ target, successor, fromMs, untilMs }) => {
    const from = formatTime(fromMs);
    const until = formatTime(untilMs);
    const replay = `"tandem replay --target=${successor ?? 'NAME'} --from=${from} --to=${until}"`;
    const remedy =
      successor === undefined
        ? `Put its entry back, or send them to another store with ${replay}.`
        : `If ${successor} has taken its place, run ${replay}.`;
    return {
      what: `The samples since ${from} were undelivered when the store ${target} left the configuration at ${until}`,
      isUnsure: true,
      remedy: `${remedy} Do it soon, because the log no longer holds them back.`,
    };
  });
}

function unreadSources({ audits, ledger, rejects, undelivered, instances, problem }: LossEvidence): readonly string[] {
  const hasCounters = problem === null && instances.length > 0 && !instances.some(({ isSilent }) => isSilent);
  return [
    ...(audits === undefined ? ['the audit'] : []),
    ...(ledger?.isComplete === true ? [] : ['the ledger']),
    ...(rejects?.isComplete === true ? [] : ['the rejects']),
    ...(undelivered === undefined ? ['the list of stores'] : []),
    ...(hasCounters ? [] : ['the counters of the instances']),
  ];
}

function blindSpots(evidence: LossEvidence): readonly string[] {
  const { audits, instances } = evidence;
  const repeats = recentRejects(evidence).filter(mayBeRepeat).length;
  const unaudited = [...(audits?.values() ?? [])].filter((audit) => audit === null).length;
  const counting = instances.filter(({ report }) =>
    report.services.some((name) => name !== 'console' && name !== 'alerts'),
  );
  const uptimeMs = Math.max(0, Math.min(...counting.map(uptimeMsOf)));
  return [
    ...(repeats === 0 ? [] : [`Not counted: ${plural(repeats, 'reject')} that a store probably had already.`]),
    ...(unaudited === 0 ? [] : [`The audit has no result for ${plural(unaudited, 'cluster')}.`]),
    ...(uptimeMs >= DAY_MS
      ? []
      : [
          `Refused writes, samples that forward left out and loss to retention are known only since a start ${formatSeconds(Math.round(uptimeMs / 1000))} ago.`,
        ]),
  ];
}
