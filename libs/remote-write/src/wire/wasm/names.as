// The names of the labels of a series of 2.0.
import { SYMBOL } from './memory';
import * as sound from './sound';

/** Whether the names of labels, a list of references that ends at `to`, are within the limits, and ascend. */
export function areOrdered(refs: u32, to: u32, symbols: u32): bool {
  let lastFrom: u32 = 0;
  let lastTo: u32 = 0;
  for (let ref = refs; ref < to; ref += 8) {
    const symbol = symbols + load<u32>(ref) * SYMBOL;
    const nameFrom = load<u32>(symbol);
    const nameTo = load<u32>(symbol, 4);
    if (!sound.isName(nameFrom, nameTo) || (ref > refs && !sound.isBefore(lastFrom, lastTo, nameFrom, nameTo))) return false;
    lastFrom = nameFrom;
    lastTo = nameTo;
  }
  return true;
}
