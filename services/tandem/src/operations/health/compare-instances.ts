// What only a comparison of the instances shows.
import type { Finding } from '@tandem/console/api/common';
import { formatSeconds } from '@tandem/console/format';

import { hashMethod } from '../../setup/status/config-hash.ts';
import { type Instance, seriesOf } from '../../setup/status/instances.ts';
import { groupBy } from '../group-by.ts';
import { listed } from './facts.ts';

/** Dedup calls a sender's clock ahead from the same offset. */
const MAX_OFFSET_MS = 5000;

export function isClockOff(offsetMs: number | null): boolean {
  return Math.abs(offsetMs ?? 0) >= MAX_OFFSET_MS;
}

/** @param offsetMs how far the clock is ahead of the log's */
export function clockFindings(owner: string, offsetMs: number | null): readonly Finding[] {
  if (offsetMs === null || !isClockOff(offsetMs)) return [];
  const offset = `${formatSeconds(Math.abs(offsetMs) / 1000)} ${offsetMs > 0 ? 'ahead of' : 'behind'}`;
  const remedy = 'Synchronise that machine and those of the log with NTP.';
  return [{ health: 'warning', problem: `The clock of ${owner} is ${offset} the log’s.`, remedy }];
}

export function instanceClockFindings(instances: readonly Instance[]): readonly Finding[] {
  return instances.flatMap((one) => (one.isSilent ? [] : clockFindings(nameOf(one), one.clockSkewMs)));
}

function nameOf({ report }: Instance): string {
  return `${report.services.join('+')} at ${report.url}`;
}

/** Returns the running instances whose configuration is not the most common one. In a tie, the oldest one's counts. */
export function oddlyConfigured(instances: readonly Instance[]): readonly Instance[] {
  const running = instances.filter(({ isSilent }) => !isSilent);
  // `tandem alerts` has a configuration of its own, and another version may hash the same file differently.
  const kinds = groupBy(running, ({ report }) =>
    [report.services.join() === 'alerts', report.version, hashMethod(report.configHash)].join(),
  );
  return [...kinds.values()].flatMap((kind) => {
    const oldestFirst = kind.toSorted((a, b) => a.report.startedAtMs - b.report.startedAtMs);
    const alike = [...groupBy(oldestFirst, ({ report }) => report.configHash).values()];
    return alike
      .sort((a, b) => b.length - a.length)
      .slice(1)
      .flat();
  });
}

/** Names every key, because any of them may be the one that the operator relies on. */
export function restartFindings(instances: readonly Instance[]): readonly Finding[] {
  const waiting = seriesOf(instances, 'tandem_config_awaiting_restart');
  if (waiting.length === 0) return [];
  const keys = [...new Set(waiting.map(({ labels }) => labels['key'] ?? ''))].sort();
  const problem = `A reload has changed ${keys.join(', ')}, which ${keys.length === 1 ? 'takes' : 'take'} effect only after a restart.`;
  const remedy = `Restart ${listed(waiting.map(({ instance }) => instance.report.url))}, or undo the change and reload.`;
  return [{ health: 'warning', problem, remedy, link: '#/system' }];
}

export function differenceFindings(instances: readonly Instance[]): readonly Finding[] {
  const findings: Finding[] = [];
  const [odd, ...more] = oddlyConfigured(instances);
  if (odd !== undefined) {
    const others = more.length === 0 ? '' : ` and ${more.length} more`;
    findings.push({
      health: 'warning',
      problem: `The instances have different configurations: see ${nameOf(odd)}${others}.`,
      remedy: 'Give all of them the same file, and reload or restart them. Local keys, such as the zone, may differ.',
    });
  }
  const versions = new Set(instances.flatMap(({ isSilent, report }) => (isSilent ? [] : report.version)));
  if (versions.size > 1) {
    const problem = `The instances run different versions: ${[...versions].sort().join(', ')}.`;
    findings.push({ health: 'warning', problem, remedy: 'Finish the upgrade.' });
  }
  return findings;
}
