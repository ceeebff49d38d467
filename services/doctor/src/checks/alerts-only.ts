// An embedded log that only `tandem alerts` has used has no topics for samples, and lacks nothing.
import { haTopics } from '@tandem/pairs';

import { withContext } from '../context.ts';
import { inOrder, openToPages, ownFindings } from '../findings/all-findings.ts';
import { reportedFacts } from '../findings/facts.ts';
import { instanceFindings } from '../findings/instances.ts';
import { examineDisk } from '../findings/stores.ts';
import type { OpenLog } from '../installation.ts';
import { type Check, checkOf } from './check.ts';
import type { Located } from './locate.ts';

/** Returns `undefined` for any other installation. @throws {LogError} */
export async function checkAlertsOnly(
  { installation }: Located,
  open: OpenLog,
  timeoutMs: number,
): Promise<Check[] | undefined> {
  const { log, config } = open;
  const { samples } = haTopics(config.stream.kafka.topic_prefix);
  const mismatches = await log.checkTopics(installation.essentialTopics());
  if (!mismatches.some(({ topic, actual }) => topic === samples && actual === 'missing')) return undefined;
  const facts = reportedFacts(config, await withContext(installation, open, (context) => context.instances()));
  const running = facts.instances.filter(({ isSilent }) => !isSilent);
  if (running.length === 0 || running.some(({ report }) => report.services.join() !== 'alerts')) return undefined;
  const disk = await examineDisk(config, timeoutMs, log);
  const findings = [...inOrder({ own: ownFindings(facts), instances: instanceFindings(facts) }), ...openToPages(facts)];
  return [
    checkOf('log', { summary: 'embedded, for alerts only', findings: disk.findings }),
    checkOf('instances', { summary: `${running.length} running (alerts)`, findings }),
  ];
}
