import { tempDir, VirtualClock } from '@tandem/testing';

import { openEmbeddedLeaseStore } from '../../src/embedded/index.ts';
import { describeLeaseContract } from '../contract/lease-contract.ts';

const dir = tempDir('leases');
const clock = new VirtualClock();

describeLeaseContract('the embedded lease store', {
  open: () => openEmbeddedLeaseStore({ path: dir.path, now: clock.now }),
  now: clock.now,
  advance: (ms) => clock.advance(ms),
  close: () => dir.remove(),
});
