import { concurrently } from './concurrently.ts';
import { groupsOf } from './divide.ts';
import type { Piece } from './piece.ts';
import type { RefusedSeries } from './refused-series.ts';
import { ShardSender, type ShardSenderOptions } from './shard-sender.ts';

/** After this long, a round spends no more requests on telling the samples of refused series apart. */
const THOROUGH_MS = 1000;
/** The series that were refused repeatedly take turns, this many in a round at most. */
const MAX_TURNS = 64;

/**
 * Ends a round with the series that were withheld from it. Each goes in a request of its own while there is time, so
 * that it can return to its neighbours whatever becomes of the others. The rest go together.
 *
 * @throws {InterruptedError}
 */
export async function sendWithheld(
  refused: RefusedSeries,
  options: Omit<ShardSenderOptions, 'width' | 'refused' | 'mayHalve'>,
  now: () => number,
): Promise<void> {
  const { pieces, unconfirmed, confirmed } = refused.takeWithheld();
  if (pieces.length + unconfirmed.length + confirmed.length === 0) return;
  const keys = [...unconfirmed, ...confirmed.splice(0, MAX_TURNS)];
  const indexes = new Map(keys.map((key, index) => [key, index]));
  const singles = keys.map((key) => ({ keys: [key], pieces: new Array<Piece>() }));
  const rest = { keys: confirmed, pieces: new Array<Piece>() };
  for (const part of pieces.flatMap((piece) => groupsOf(piece, (key) => indexes.get(key) ?? keys.length)))
    (singles[part.index] ?? rest).pieces.push(part);

  const startMs = now();
  const hasTime = (): boolean => now() - startMs < THOROUGH_MS;
  const send = async (series: typeof rest, mayHalve: () => boolean): Promise<void> => {
    const sender = new ShardSender({ ...options, width: 1, mayHalve });
    await sender.send(series.pieces);
    refused.settle(series.keys, sender.hasRefused);
  };
  await concurrently(singles, options.maxShards, async (single, index) => {
    // A series that was refused only once is likely to be accepted, so it never shares the fate of the rest.
    if (index < unconfirmed.length || hasTime()) return send(single, hasTime);
    rest.keys.push(...single.keys);
    rest.pieces.push(...single.pieces);
  });
  await send(rest, () => false);
}
