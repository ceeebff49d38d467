import { CommandExit } from '@tandem/admin/command-exit';
import { readValue } from '@tandem/admin/operation/arguments';
import type { Answer } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { INTERRUPTED } from '@tandem/admin/terminal/interruption';
import { printReport } from '@tandem/admin/terminal/output';
import { ProgressDisplay } from '@tandem/admin/terminal/progress';
import { formatTime } from '@tandem/admin/text/times';
import { counted } from '@tandem/admin/text/words';
import { FUTURE_MS } from '@tandem/records';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { planReplay, type ReplayPlan, type ReplayRequest } from '../../replay/replay-plan.ts';
import { replay, type ReplayResult } from '../../replay/replay.ts';
import type { ForwardHost } from '../context.ts';
import type { REPLAY } from './parameters.ts';
import { targetFlag, withResendContext } from './resending.ts';

type ReplayArguments = Arguments<typeof REPLAY>;

/** Runs `tandem replay`, which fails unless the target accepted everything that the log had. */
export function runReplay(args: ReplayArguments, host: ForwardHost): Promise<Answer> {
  const { cluster, restart, dryRun } = args;
  const range = parseRange(args);
  return withResendContext(host, dryRun ? 'read' : 'write', async (context, site) => {
    const target = targetFlag(context.settings, args.target);
    const scope =
      cluster === undefined
        ? { tenant: args.tenant }
        : { cluster, tenant: await host.tenantOf(site, cluster, args.tenant) };
    const maxFutureMs = site.config.ingest.max_future ?? FUTURE_MS;
    const plan = await planReplay(context, { ...range, ...scope, target, restart, maxFutureMs });
    printReport({ text: '', notes: [headline(plan, dryRun), ...plan.warnings.map((text) => `warning: ${text}`)] });
    if (dryRun) return { result: planJson(plan), text: '' };
    const display = new ProgressDisplay(process.stderr, () => performance.now());
    const result = await replay(context, plan, (progress) =>
      display.update(progress, `${counted(progress.samples, 'sample')} sent, ${counted(progress.rejects, 'reject')}`),
    ).finally(() => display.clear());
    const { finished, samples, rejects, lost } = result;
    const notes = problemsOf(plan, result);
    return {
      result: { ...planJson(plan), finished, samples, rejects, lost_records: lost },
      text: `sent ${counted(samples, 'sample')} to ${target.name}`,
      notes,
      exitCode: notes.length === 0 ? EXIT_CODES.clean : EXIT_CODES.failed,
    };
  });
}

/** The range as it was written names the replay, so that the same command resumes it. */
function parseRange({ from, to, nowMs }: ReplayArguments): Pick<ReplayRequest, 'fromMs' | 'toMs' | 'rangeText'> {
  const fromMs = Math.max(0, Math.floor(readValue('time', '--from', from, nowMs)));
  const toMs = Math.min(nowMs, Math.floor(readValue('time', '--to', to, nowMs)));
  if (fromMs < toMs) return { fromMs, toMs, rangeText: `${from}..${to}` };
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
  else if (samples + rejects === 0 && !isResumed) problems.push('the log has no samples for the store in this range');
  return problems;
}
