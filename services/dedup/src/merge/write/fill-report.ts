import type { OutputOptions } from '../../output/deduped-output.ts';
import type { Transaction } from '../../output/transaction.ts';
import type { StreamState } from '../stream.ts';

export interface FillOptions extends Pick<OutputOptions, 'metrics' | 'logger'> {
  /** Stores a stream whose fill has changed. */
  readonly store: (streamId: string, transaction: Transaction) => void;
}

const FILLED = 'series that the elected replica does not send are filled from a standby';

/**
 * Notes which standby supplies the most series of a stream, and reports when that begins or ends.
 *
 * @param filled the number of series that each standby supplies
 */
export function reportFill(
  { store, metrics, logger }: FillOptions,
  state: StreamState,
  filled: Iterable<readonly [string, number]>,
  {
    transaction,
    offset,
    nowMs,
  }: { readonly transaction: Transaction; readonly offset: number; readonly nowMs: number },
): void {
  const before = state.fill;
  const [most] = [...filled].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1));
  if (most === undefined) state.fill = undefined;
  else {
    const [standby, series] = most;
    const targets = state.replicas.downOnlyFor(state.elected?.replica ?? '', standby);
    state.fill = { standby, series, targets, offset: before?.offset ?? offset, sinceMs: before?.sinceMs ?? nowMs };
  }
  const { fill, stream, elected } = state;
  const isExtended = (fill?.targets.length ?? 0) > (before?.targets.length ?? 0);
  if ((before === undefined) === (fill === undefined) && !isExtended) return;
  const step = before === undefined ? 'open' : fill === undefined ? 'close' : 'extend';
  const fields = { ...stream.name, elected: elected?.replica ?? '', standby: fill?.standby ?? '' };
  store(stream.id, transaction);
  transaction.afterCommit(() => {
    metrics.fills.inc({ step });
    if (fill === undefined) logger.info(fields, 'fill closed');
    else logger.info({ ...fields, series: fill.series, targets: fill.targets.length }, FILLED);
  });
}
