/** Where a sample is in `samples`. */
export interface Place {
  readonly offset: number;
  /** Its index among the samples of its body. */
  readonly position: number;
}

/** Some samples of one record that are emitted together. */
export interface Turn {
  readonly offset: number;
  readonly positions: readonly number[];
}

/**
 * Divides the samples of earlier records into outputs that keep each series in order. The records go in their given
 * order, and one comes again only for the series that this order does not suit.
 *
 * @param bySeries the samples of each series, oldest first
 */
export function turnsOf(offsets: readonly number[], bySeries: Iterable<readonly Place[]>): readonly Turn[] {
  const ranks = new Map(offsets.map((offset, rank) => [offset, rank]));
  const turns = new Map<number, { readonly offset: number; readonly positions: number[] }>();
  for (const places of bySeries) {
    let lastTurn = 0;
    let lastPosition = -1;
    for (const { offset, position } of places) {
      let turn = lastTurn - (lastTurn % offsets.length) + (ranks.get(offset) ?? 0);
      if (turn < lastTurn || (turn === lastTurn && position < lastPosition)) turn += offsets.length;
      const known = turns.get(turn);
      if (known === undefined) turns.set(turn, { offset, positions: [position] });
      else known.positions.push(position);
      lastTurn = turn;
      lastPosition = position;
    }
  }
  return [...turns].sort(([a], [b]) => a - b).map(([, turn]) => turn);
}
