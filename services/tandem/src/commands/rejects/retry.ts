import { CommandExit } from '@tandem/admin/command-exit';
import { INTERRUPTED } from '@tandem/admin/terminal/interruption';
import { formatJson, printReport } from '@tandem/admin/terminal/output';
import { counted, printable } from '@tandem/admin/text/words';
import { type RetryOutcome, retryRejects } from '@tandem/forward/replay';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { parseId } from '../../operations/rejects/reject-id.ts';
import { takeAllOperands } from '../parsing/operands.ts';
import { targetFlag, withResendContext } from '../replay/resend-context.ts';
import { parseFilter, type RejectFilterFlags } from './flags.ts';

interface RejectsRetryFlags extends RejectFilterFlags {
  readonly all?: boolean;
}

/** Runs `tandem rejects retry`. Returns 1 if any of the selected samples are still undelivered. */
export function rejectsRetry(args: readonly string[], flags: RejectsRetryFlags): Promise<number> {
  const { json = false, all = false } = flags;
  const { operands, argv } = takeAllOperands(args);
  const ids = operands.map(parseId);
  const filter = { ...parseFilter(flags, Date.now()), ...(ids.length > 0 ? { ids, includeRetried: true } : {}) };
  if (!all && Object.values(filter).every((value) => value === undefined))
    throw CommandExit.usage('name the rejects to retry: IDs, a filter such as --target, or --all');
  return withResendContext(argv, 'write', async (context) => {
    if (flags.target !== undefined) targetFlag(context.settings, flags.target);
    const outcomes: RetryOutcome[] = [];
    for await (const outcome of retryRejects(context, filter, (warning) => console.error(`warning: ${warning}`))) {
      outcomes.push(outcome);
      if (!json) console.log(describe(outcome));
    }
    const missing = ids.filter((id) => !outcomes.some((outcome) => outcome.id === id));
    const notes = context.signal.aborted ? [INTERRUPTED] : missing.map((id) => `cannot find reject ${id}`);
    const done = outcomes.filter(({ outcome }) => outcome === 'delivered' || outcome === 'already-retried').length;
    const summary = `${done} of ${counted(outcomes.length, 'reject')} done`;
    printReport({ text: json ? formatJson(outcomes) : summary, notes });
    return notes.length === 0 && done === outcomes.length ? 0 : EXIT_CODES.failed;
  });
}

function describe({ id, outcome, samples, detail }: RetryOutcome): string {
  const parts = [`${id} ${outcome}`, samples > 0 ? `${counted(samples, 'sample')} sent` : '', detail];
  return printable(parts.filter((part) => part !== '').join(': '));
}
