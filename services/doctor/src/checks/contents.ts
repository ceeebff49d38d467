// The checks of what the log holds.
import { within } from '@tandem/admin/deadline';
import { embeddedDriverOf } from '@tandem/admin/log/embedded';
import { shorten } from '@tandem/admin/text/words';
import type { Finding } from '@tandem/api/common';
import { formatSeconds, plural } from '@tandem/api/format';
import type { Pair } from '@tandem/api/pairs';
import { openRejectsOf } from '@tandem/forward/admin';
import type { LogUsage } from '@tandem/log/embedded';
import { haTopics, PairsReader, type PairsSnapshot } from '@tandem/pairs';

import { withContext } from '../context.ts';
import { findingsOf, inOrder } from '../findings/all-findings.ts';
import { type Facts, listed, reportedFacts, seriesOf } from '../findings/facts.ts';
import { judgeFlows } from '../findings/flows.ts';
import { clockFindings, instanceClockFindings } from '../findings/instances.ts';
import { spaceFacts, spaceFindings } from '../findings/log-space.ts';
import { notCheckedYet, uncheckedOf } from '../findings/overview.ts';
import { examineDisk } from '../findings/stores.ts';
import { targetNames } from '../findings/targets.ts';
import type { DoctorContext, OpenLog } from '../installation.ts';
import { type ConsumerLag, measureLag } from '../lag/measure-lag.ts';
import { lossesReader } from '../losses/read-losses.ts';
import { servesAlertsOnly } from './alerts-only.ts';
import { type Check, inWords, type Outcome, runCheck } from './check.ts';
import { measureClock } from './clock.ts';
import { downInstances } from './down-instances.ts';
import { adviseOnEncoding } from './encoding.ts';
import { type Located, outOfSight } from './locate.ts';
import { judgeAudit, judgeSenders, pairFindingsOn } from './pairs.ts';

/** What the checks share. Each waits only for what it needs. */
interface Seen extends Pick<Located, 'signOfLife'> {
  readonly context: DoctorContext;
  readonly facts: Promise<Facts>;
  readonly pairs: Promise<PairsSnapshot>;
  /** How far this machine's clock is ahead of the log's, if that is known. */
  readonly offsetMs: number | undefined;
  /** Whether the disk of the embedded log is too full or read-only. */
  readonly refusesWrites: boolean;
  readonly timeoutMs: number;
}

/** By name, in the order in which they are printed. */
export const CHECKS: Readonly<Record<string, (seen: Seen) => Promise<Outcome>>> = {
  lag: async ({ context: { log, config, now, stopping } }) =>
    judgeLag(await measureLag(log, config(), { now, signal: stopping })),
  instances: async (seen) => {
    const facts = await seen.facts;
    const outcome = judgeInstances(facts, seen, await servesAlertsOnly(seen.context, facts));
    const servesAlerts = facts.instances.some(
      ({ isSilent, report }) => !isSilent && report.services.includes('alerts'),
    );
    if (!servesAlerts || !('findings' in outcome)) return outcome;
    const { findings, note } = await downInstances(seen.context, Math.ceil(seen.timeoutMs / 4));
    return { summary: outcome.summary + note, findings: [...outcome.findings, ...findings] };
  },
  clocks: async ({ facts, pairs, offsetMs }) =>
    judgeClocks(await facts, offsetMs, (await pairs.catch(() => undefined))?.pairs ?? []),
  senders: async ({ pairs, facts }) => judgeSenders(await pairs, (await facts.catch(() => undefined))?.instances ?? []),
  audit: async ({ context, pairs }) => judgeAudit(context.config(), await pairs),
  samples: async ({ facts }) => judgeSamples(await facts),
  losses: checkLosses,
};

export async function checkContents(
  { installation, signOfLife }: Located,
  open: OpenLog,
  timeoutMs: number,
): Promise<Check[]> {
  const { log, config } = open;
  // Ages are measured in the log's time, so that a wrong clock here does not make everything else look late.
  const offsetMs = await within(timeoutMs, () => measureClock(installation.instancesTopic(log), timeoutMs)).catch(
    () => undefined,
  );
  const now = (): number => Date.now() - (offsetMs ?? 0);
  const driver = embeddedDriverOf(log);
  const refusesWrites = driver !== undefined && (await examineDisk(config, timeoutMs)).refusesWrites;
  const checkAll = async (context: DoctorContext): Promise<Check[]> => {
    const instances = context.instances();
    const topics = haTopics(config.stream.kafka.topic_prefix);
    const pairs = new PairsReader({
      log,
      topics,
      timeoutMs,
      now,
      signal: context.stopping,
      instances: () => instances,
    }).read();
    const facts = instances.then((reports) => reportedFacts(config, reports));
    const seen = { context, facts, pairs, offsetMs, signOfLife, refusesWrites, timeoutMs };
    const checks =
      driver === undefined ? CHECKS : { space: async () => judgeSpace(await facts, driver.usage()), ...CHECKS };
    // If the reports cannot be read, the check of the instances says so.
    const advice = within(timeoutMs, () => facts).then(adviseOnEncoding, () => []);
    const running = Object.entries(checks).map(([name, check]) => runCheck(name, timeoutMs, () => check(seen)));
    return [...(await Promise.all(running)), ...(await advice)];
  };
  return withContext(installation, open, checkAll, { now, timeoutMs });
}

async function checkLosses({ context, pairs, timeoutMs }: Seen): Promise<Outcome> {
  // It answers with what it has, before the check's own time is over.
  const sources = { pairs: () => pairs, rejects: openRejectsOf(context), timeoutMs: Math.ceil(timeoutMs * 0.8) };
  const { answer, findings, limits } = await lossesReader(context, sources)();
  return { summary: [answer, ...limits].join(' '), findings };
}

export function judgeSpace({ config, instances }: Facts, usage: LogUsage): Outcome {
  const summary = inWords(spaceFacts(config, usage, instances, Date.now())).join('; ');
  return { summary, findings: spaceFindings(config, instances) };
}

function judgeLag(lags: readonly ConsumerLag[]): Outcome {
  const findings = lags.flatMap(({ name, topic, seconds, cells }): readonly Finding[] => {
    const late = cells.filter(({ health }) => health === 'warning' || health === 'failing');
    if (late.length === 0) return [];
    const where = `${late.length} of ${plural(cells.length, 'partition')} of ${topic}`;
    return [
      {
        health: late.some(({ health }) => health === 'failing') ? 'failing' : 'warning',
        problem: `The consumer ${name} is up to ${formatSeconds(seconds)} behind, in ${where}.`,
        remedy: 'Check that the service runs and that nothing holds it up, before retention removes what is waiting.',
      },
    ];
  });
  const worst = [...Map.groupBy(lags, ({ name }) => name)].map(
    ([name, topics]) => `${name} ${formatSeconds(Math.max(...topics.map(({ seconds }) => seconds)))}`,
  );
  return { summary: worst.join(', '), findings };
}

/** It has every finding for which there is no other check. */
export function judgeInstances(
  facts: Facts,
  { signOfLife, refusesWrites }: Pick<Seen, 'signOfLife' | 'refusesWrites'>,
  isForAlertsOnly = false,
): Outcome {
  const { instances, problem } = facts;
  if (refusesWrites && (instances.length === 0 || instances.some(({ isSilent }) => isSilent))) {
    return { skipped: 'they cannot report while the log’s disk refuses writes; ask their /-/ready' };
  }
  if (signOfLife !== undefined && problem?.kind !== 'away' && instances.length === 0) {
    return outOfSight(
      signOfLife,
      problem === null ? 'no instance reports to this log' : `its reports cannot be read: ${problem.message}`,
    );
  }
  if (problem === null && instances.length === 0) {
    const remedy = 'Start "tandem up", or each service if you run them separately.';
    return { summary: 'none', findings: [{ health: 'warning', problem: 'No instance reports to this log.', remedy }] };
  }
  const running = instances.filter(({ isSilent }) => !isSilent);
  const services = [...new Set(running.flatMap(({ report }) => report.services))];
  const { space, clocks: _clocks, differences, ...others } = findingsOf(facts);
  // Only the embedded log has a check of its space.
  const unclaimed = facts.config.stream.driver === 'kafka' ? { ...others, space } : others;
  const findings = [...inOrder(isForAlertsOnly ? { ...unclaimed, flows: [] } : unclaimed), ...differences];
  return { summary: `${running.length} running${services.length > 0 ? ` (${services.join(', ')})` : ''}`, findings };
}

/** That nothing is wrong does not mean that anything works, so this check passes only on samples that were seen. */
export function judgeSamples(facts: Facts): Outcome {
  const unchecked = uncheckedOf(facts);
  if (unchecked.length > 0) return { skipped: notCheckedYet(unchecked) };
  const { ingest, dedup, targets } = judgeFlows(facts);
  if ([ingest, dedup, ...targets].some(({ flow }) => flow.health === 'failing'))
    return { skipped: 'they were delivered earlier, but something holds them up now: see "instances"' };
  const summary =
    targetNames(facts).length > 0
      ? 'seen to arrive, be deduplicated and be taken by every store'
      : 'seen to arrive and be deduplicated; no store is configured';
  return { summary: summary + waitingNote(facts), findings: [] };
}

function waitingNote({ instances }: Facts): string {
  const waiting = seriesOf(instances, 'tandem_dedup_waiting_samples').reduce((sum, { value }) => sum + value, 0);
  if (waiting === 0) return '';
  const clusters = seriesOf(instances, 'tandem_dedup_cluster_waiting_samples')
    .filter(({ value }) => value > 0)
    .map(({ labels: { user = '', cluster = '' } }) =>
      cluster === '' ? `tenant ${user}` : `${user}/${shorten(cluster)}`,
    );
  const whose = clusters.length === 0 ? '' : ` of ${listed(clusters)}`;
  return `; dedup holds ${plural(waiting, 'sample')}${whose} at holes`;
}

export function judgeClocks({ instances }: Facts, offsetMs: number | undefined, pairs: readonly Pair[]): Outcome {
  const findings = [
    ...clockFindings('this machine', offsetMs ?? null),
    ...instanceClockFindings(instances),
    ...pairFindingsOn(pairs, 'clocks'),
  ];
  if (offsetMs === undefined && findings.length === 0) return { skipped: 'needs an instance that reports to the log' };
  const compared = [plural(instances.length, 'instance'), `the senders of ${plural(pairs.length, 'cluster')}`];
  return { summary: `${offsetMs === undefined ? '' : 'this machine, '}${compared.join(' and ')}`, findings };
}
