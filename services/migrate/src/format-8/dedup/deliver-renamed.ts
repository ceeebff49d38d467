// A pair that gets a new name keeps its series, but may get another partition. Its new samples would overtake those that
// the log still has under the old name, and a store would refuse these.
import { sleep } from '@tandem/runtime/time';
import { consumersOf, describeLag } from '@tandem/topics';

import type { MigrationContext } from '../../step/step.ts';
import type { GatherOptions } from '../layout/gather.ts';

const POLL_MS = 500;
/** A dead store must not keep Tandem from starting, so the migration goes on if no consumer has got on for this long. */
const STALL_MS = 20_000;

/** Lets dedup and forward deliver what the log holds. */
export async function deliverBacklog(
  { log, config, report, signal }: MigrationContext,
  { deliver, stallMs = STALL_MS }: Pick<GatherOptions, 'deliver' | 'stallMs'>,
): Promise<void> {
  report('delivering the samples of pairs that get a new name');
  const describe = async (): Promise<string> => (await describeLag(log, await consumersOf(log, config))).join('; ');
  const stop = await deliver(log);
  try {
    let before: string | undefined;
    let changedMs = 0;
    for (;;) {
      const lag = await describe();
      // Dedup can commit between the look at forward and that at itself, so one look is not enough.
      if (lag === '' && before === '') return;
      if (lag !== before) changedMs = performance.now();
      if (lag !== '' && performance.now() - changedMs >= stallMs) {
        report(`going on without ${lag}. A store that takes samples only in order may refuse these`);
        return;
      }
      before = lag;
      await sleep(POLL_MS, signal);
      signal.throwIfAborted();
    }
  } finally {
    await stop();
  }
}
