// What is wrong with the instances, and what only a comparison of them shows.
import type { Instance } from '@tandem/admin/status/instances';
import type { Finding } from '@tandem/api/common';
import { formatSeconds } from '@tandem/api/format';
import { OUT_OF_SPACE } from '@tandem/log';

import { type Facts, isRunning, listed, seriesOf } from './facts.ts';
import { failing, warning } from './finding.ts';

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
  const kinds = Map.groupBy(running, ({ report }) => [report.services.join() === 'alerts', report.version].join());
  return [...kinds.values()].flatMap((kind) => {
    const oldestFirst = kind.toSorted((a, b) => a.report.startedAtMs - b.report.startedAtMs);
    const alike = [...Map.groupBy(oldestFirst, ({ report }) => report.configHash).values()];
    return alike
      .sort((a, b) => b.length - a.length)
      .slice(1)
      .flat();
  });
}

export function logFindings(facts: Facts): readonly Finding[] {
  const { problem } = facts;
  if (problem?.kind === 'away') {
    const place = facts.config.stream.driver === 'kafka' ? 'the brokers' : 'the disk';
    const remedy = `Check ${place}. Prometheus retries for about two hours. The error is: ${problem.message}`;
    return [failing('The log cannot be reached.', remedy)];
  }
  // `tandem up` sees the whole stream in its own report.
  if (problem === null || isRunning(facts, 'dedup')) return [];
  const remedy = `Run "tandem topics create", and grant Read and Write on the topic instances. The error is: ${problem.message}`;
  return [{ health: 'warning', problem: 'The reports of the services cannot be read.', remedy }];
}

export function instanceFindings({ instances, problem, errors }: Facts): readonly Finding[] {
  // While the log is away, that explains all of these.
  if (problem?.kind === 'away') return [];
  const silent = instances.filter(({ isSilent }) => isSilent);
  const unready = instances.filter(({ isSilent, report }) => !isSilent && report.notReady.length > 0);
  const subject = (some: typeof instances, one: string, many: string): string =>
    `${listed(some.map(({ report }) => report.url))} ${some.length === 1 ? one : many}`;
  const findings: Finding[] = [];
  if (silent.length > 0) {
    const remedy = 'Check whether the process has crashed or cannot reach the log. It is forgotten after five minutes.';
    findings.push(warning(`${subject(silent, 'has', 'have')} stopped reporting.`, remedy));
  }
  if (unready.length > 0) {
    const remedy = `Its /-/ready says: ${unready[0]?.report.notReady.join('; ') ?? ''}`;
    findings.push(warning(`${subject(unready, 'is', 'are')} not ready.`, remedy));
  }
  findings.push(...taskFindings(instances));
  if (errors.pairs !== undefined)
    findings.push(warning('The HA pairs cannot be read.', `The error is: ${errors.pairs}`, '#/pairs'));
  if (errors.alerts !== undefined)
    findings.push(warning('The alerts cannot be counted.', `The error is: ${errors.alerts}`, '#/alerts'));
  return findings;
}

/** One cause often stops many tasks, so there is a finding for those that a restart may mend and one for the others. */
function taskFindings(instances: readonly Instance[]): readonly Finding[] {
  // A full disk has a finding of its own.
  const troubles = seriesOf(instances, 'tandem_task_trouble').filter(
    ({ labels }) => labels['error']?.includes(OUT_OF_SPACE) !== true,
  );
  return (['broken', 'failing'] as const).flatMap((state): Finding[] => {
    const some = troubles.filter(({ labels }) => labels['state'] === state);
    if (some.length === 0) return [];
    const tasks = listed([...new Set(some.map(({ labels }) => labels['task'] ?? ''))].sort());
    const urls = listed([...new Set(some.map(({ instance }) => instance.report.url))]);
    const cause = `The error is: ${some[0]?.labels['error'] ?? ''}`;
    if (state === 'broken') {
      const remedy = `Restart ${urls}, and report it. The tasks are ${tasks}. ${cause}`;
      return [{ health: 'failing', problem: 'A task that samples or pages depend on is broken.', remedy }];
    }
    const remedy = `Remove the cause, and they go on without a restart. They are ${tasks}, in ${urls}. ${cause}`;
    return [warning('Background tasks keep failing.', remedy)];
  });
}

/** Names every key, because any of them may be the one that the operator relies on. */
export function restartFindings(instances: readonly Instance[]): readonly Finding[] {
  const waiting = seriesOf(instances, 'tandem_config_awaiting_restart');
  if (waiting.length === 0) return [];
  const keys = [...new Set(waiting.map(({ labels }) => labels['key'] ?? ''))].sort();
  const problem = `A reload has changed ${keys.join(', ')}, which ${keys.length === 1 ? 'takes' : 'take'} effect only after a restart.`;
  const remedy = `Restart ${listed(waiting.map(({ instance }) => instance.report.url))}, or undo the change and reload.`;
  return [warning(problem, remedy)];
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
  const versions = new Set(instances.flatMap((one) => (one.isSilent ? [] : one.report.version)));
  if (versions.size > 1) {
    const problem = `The instances run different versions: ${[...versions].sort().join(', ')}.`;
    findings.push({ health: 'warning', problem, remedy: 'Finish the upgrade.' });
  }
  return findings;
}
