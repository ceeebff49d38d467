import { expect } from '@jest/globals';

import type { BackendSource } from '../../harness/stage/backend.ts';
import { expectedResults } from './rules.ts';
import { Stage } from './stage.ts';

/** Adds partitions and spreads two clusters, and goes on until summaries span both changes. */
export function expectToOutlastLayouts(source: BackendSource): Promise<void> {
  return Stage.run(source, { pastSteps: 72 }, async (stage) => {
    await stage.feed(60);
    await stage.untilRecorded();
    await stage.grow(8);
    await stage.feed(12);
    await stage.untilRecorded();
    await stage.renew({ a: 4, b: 2 });
    await stage.feed(60);
    expect(await stage.results()).toEqual(expectedResults(stage.startMs, stage.steps));
    expect(stage.pipeline.fleet.failures).toEqual([]);
  });
}
