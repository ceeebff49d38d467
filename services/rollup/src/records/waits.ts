import type { RollupProgress } from '@tandem/records';

import { type Wait, WAIT_REASONS } from '../schedule/waits.ts';

export function decodeWaits(stored: RollupProgress['waits'][string]): readonly Wait[] {
  return stored.flatMap(({ lane, reason: text, cluster }) => {
    const reason = WAIT_REASONS.find((known) => known === text);
    return reason === undefined ? [] : [{ lane, reason, cluster }];
  });
}
