import { CommandExit } from '@tandem/admin/command-exit';
import type { Answer, LocalArguments } from '@tandem/admin/operation/operation';
import { INTERRUPTED } from '@tandem/admin/terminal/interruption';
import { counted, printable } from '@tandem/admin/text/words';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { type RetryOutcome, retryRejects } from '../../../replay/retry.ts';
import type { ForwardHost } from '../../context.ts';
import { parseId } from '../../reject-id.ts';
import type { RETRY } from '../parameters.ts';
import { targetFlag, withResendContext } from '../resending.ts';

/** Runs `tandem rejects retry`, which fails if any of the selected samples are still undelivered. */
export function rejectsRetry(args: LocalArguments<typeof RETRY>, host: ForwardHost): Promise<Answer> {
  const { json, all, nowMs: _now, ids: texts, ...flags } = args;
  const ids = texts.map(parseId);
  const filter = { ...flags, ...(ids.length > 0 ? { ids, includeRetried: true } : {}) };
  if (!all && Object.values(filter).every((value) => value === undefined))
    throw CommandExit.usage('name the rejects to retry: IDs, a filter such as --target, or --all');
  return withResendContext(host, 'write', async (context) => {
    if (flags.target !== undefined) targetFlag(context.settings, flags.target);
    const outcomes: RetryOutcome[] = [];
    for await (const outcome of retryRejects(context, filter, (warning) => console.error(`warning: ${warning}`))) {
      outcomes.push(outcome);
      if (!json) console.log(describe(outcome));
    }
    const missing = ids.filter((id) => !outcomes.some((outcome) => outcome.id === id));
    const notes = context.signal.aborted ? [INTERRUPTED] : missing.map((id) => `cannot find reject ${id}`);
    const done = outcomes.filter(({ outcome }) => outcome === 'delivered' || outcome === 'already-retried').length;
    const exitCode = notes.length === 0 && done === outcomes.length ? EXIT_CODES.clean : EXIT_CODES.failed;
    return { result: outcomes, text: `${done} of ${counted(outcomes.length, 'reject')} done`, notes, exitCode };
  });
}

function describe({ id, outcome, samples, detail }: RetryOutcome): string {
  const parts = [`${id} ${outcome}`, samples > 0 ? `${counted(samples, 'sample')} sent` : '', detail];
  return printable(parts.filter((part) => part !== '').join(': '));
}
