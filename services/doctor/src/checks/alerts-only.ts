// An installation that has only ever run `tandem alerts` does not lack the services for samples.
import { haTopics } from '@tandem/pairs';
import { hasRollups } from '@tandem/rollup/setup';

import { withContext } from '../context.ts';
import { inOrder, ownFindings } from '../findings/all-findings.ts';
import { type Facts, reportedFacts } from '../findings/facts.ts';
import { instanceFindings } from '../findings/instances.ts';
import { examineDisk } from '../findings/stores.ts';
import type { DoctorContext, OpenLog } from '../installation.ts';
import { type Check, checkOf } from './check.ts';
import type { Located } from './locate.ts';

/** Recognises one whose log has all topics, as after `tandem topics create`. @throws {LogError} */
export async function servesAlertsOnly({ log }: DoctorContext, { config, instances }: Facts): Promise<boolean> {
  if (instances.every(({ isSilent }) => isSilent) || instances.some(runsMore)) return false;
  if (config.forward.targets.length > 0 || hasRollups(config)) return false;
  const { samples } = haTopics(config.stream.kafka.topic_prefix);
  const length = await log.partitions(samples);
  const bounds = await Promise.all(Array.from({ length }, (_, partition) => log.bounds(samples, partition)));
  return bounds.every(({ end }) => end === 0);
}

function runsMore({ report }: Facts['instances'][number]): boolean {
  return report.services.join() !== 'alerts';
}

/** Checks one whose embedded log has no topics for samples. Returns `undefined` for any other. @throws {LogError} */
export async function checkAlertsOnly(
  { installation }: Located,
  open: OpenLog,
  timeoutMs: number,
): Promise<Check[] | undefined> {
  const { log, config } = open;
  const { samples } = haTopics(config.stream.kafka.topic_prefix);
  const mismatches = await log.checkTopics(installation.essentialTopics());
  if (!mismatches.some(({ topic, actual }) => topic === samples && actual === 'missing')) return undefined;
  const reports = await withContext(installation, open, (context) => context.instances(), { timeoutMs });
  const facts = reportedFacts(config, reports);
  const running = facts.instances.filter(({ isSilent }) => !isSilent);
  if (running.length === 0 || running.some(runsMore)) return undefined;
  const disk = await examineDisk(config, timeoutMs, log);
  const findings = inOrder({ own: ownFindings(facts), instances: instanceFindings(facts) });
  return [
    checkOf('log', { summary: 'embedded, for alerts only', findings: disk.findings }),
    checkOf('instances', { summary: `${running.length} running (alerts)`, findings }),
  ];
}
