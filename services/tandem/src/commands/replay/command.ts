import { CommandExit } from '@tandem/admin/command-exit';
import { tenantFlag, timeFlag } from '@tandem/admin/command/flags';
import { INTERRUPTED } from '@tandem/admin/terminal/interruption';
import { formatJson, printReport } from '@tandem/admin/terminal/output';
import { ProgressDisplay } from '@tandem/admin/terminal/progress';
import { formatTime } from '@tandem/admin/text/times';
import { counted } from '@tandem/admin/text/words';
import { planReplay, replay, type ReplayPlan, type ReplayRequest, type ReplayResult } from '@tandem/forward/replay';
import { topicName } from '@tandem/log';
import { findCluster, readClusters } from '@tandem/pairs';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { targetFlag, withResendContext } from './resend-context.ts';

interface ReplayFlags {
  readonly target: string;
  readonly from: string;
  readonly to?: string;
  readonly cluster?: string;
  readonly tenant?: string;
  readonly restart?: boolean;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

/** Runs `tandem replay`. Returns 1 unless the target accepted everything that the log had. */
export function runReplay(args: readonly string[], flags: ReplayFlags): Promise<number> {
  const { cluster, restart, json = false, dryRun = false } = flags;
  const range = parseRange(flags, Date.now());
  const tenant = tenantFlag(flags.tenant);
  return withResendContext(args, dryRun ? 'read' : 'write', async (context, { ingest, stream }) => {
    const target = targetFlag(context.settings, flags.target);
    const clustersTopic = topicName(stream.kafka.topic_prefix, 'clusters');
    const scope =
      cluster === undefined
        ? { tenant }
        : findCluster((await readClusters(context.log, clustersTopic)).clusters, { tenant, cluster });
    const plan = await planReplay(context, { ...range, ...scope, target, restart, maxFutureMs: ingest.max_future });
    printReport({ text: '', notes: [headline(plan, dryRun), ...plan.warnings.map((text) => `warning: ${text}`)] });
    if (dryRun) {
      if (json) console.log(formatJson(planJson(plan)));
      return 0;
    }
    const display = new ProgressDisplay(process.stderr, () => performance.now());
    const result = await replay(context, plan, (progress) =>
      display.update(progress, `${counted(progress.samples, 'sample')} sent, ${counted(progress.rejects, 'reject')}`),
    ).finally(() => display.clear());
    const { finished, samples, rejects, lost } = result;
    const text = json
      ? formatJson({ ...planJson(plan), finished, samples, rejects, lost_records: lost })
      : `sent ${counted(samples, 'sample')} to ${target.name}`;
    const notes = problemsOf(plan, result);
    printReport({ text, notes });
    return notes.length === 0 ? 0 : EXIT_CODES.failed;
  });
}

function parseRange({ from, to }: ReplayFlags, nowMs: number): Pick<ReplayRequest, 'fromMs' | 'toMs' | 'rangeText'> {
  const fromMs = Math.max(0, Math.floor(timeFlag('--from', from, nowMs) ?? 0));
  const toMs = Math.min(nowMs, Math.floor(timeFlag('--to', to, nowMs) ?? nowMs));
  if (fromMs < toMs) return { fromMs, toMs, rangeText: `${from}..${to ?? 'now'}` };
  const limit = toMs === nowMs ? 'now' : `--to (${formatTime(toMs)})`;
  throw CommandExit.usage(`--from: expected a time before ${limit}, got "${from}"`);
}

function headline({ request, state, isResumed }: ReplayPlan, isDryRun: boolean): string {
  const verb = isDryRun ? `would ${isResumed ? 'resume' : 'start'}` : isResumed ? 'resuming' : 'starting';
  return `${verb} the replay to ${request.target.name}, from ${formatTime(state.fromMs)} to ${formatTime(state.toMs)}`;
}

function planJson({ request, state, group, isResumed, warnings }: ReplayPlan): object {
  return {
    target: request.target.name,
    tenant: request.tenant ?? null,
    cluster: request.cluster ?? null,
    from: formatTime(state.fromMs),
    to: formatTime(state.toMs),
    group,
    resumed: isResumed,
    warnings,
  };
}

function problemsOf({ request, isResumed }: ReplayPlan, { finished, samples, rejects, lost }: ReplayResult): string[] {
  const problems = [];
  if (rejects > 0)
    problems.push(`${counted(rejects, 'reject')}: see "tandem rejects list --target=${request.target.name}"`);
  if (lost > 0)
    problems.push(`retention or damage removed up to ${counted(lost, 'record')} before the replay reached them`);
  if (!finished) problems.push(INTERRUPTED);
  else if (samples + rejects === 0 && !isResumed) problems.push('the log has no samples for the target in this range');
  return problems;
}
