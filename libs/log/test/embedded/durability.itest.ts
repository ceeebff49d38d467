import { expect, it } from '@jest/globals';
import { program } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { stracedDurability } from './durability-proof.ts';

const describeTraced = await requires(program({ binary: 'strace', debianPackage: 'strace' }));

describeTraced('the embedded log under strace', () => {
  it('acknowledges an append only after its commit is on disk', async () => {
    const { acknowledged, proven, evidence } = await stracedDurability('strace').prove();
    expect(acknowledged).toBeGreaterThanOrEqual(20);
    expect({ proven, evidence }).toEqual({ proven: acknowledged, evidence });
  });
});
