import { tempDir } from '@tandem/testing';

import { openEmbeddedLog } from '../../src/embedded/index.ts';
import { describeLogContract } from '../contract/log-contract.ts';

const directory = tempDir('log-embedded');

// durability.itest.ts and kill.chaos.ts cover durability and crashes, which need separate processes.
describeLogContract('the embedded log', {
  open: () => openEmbeddedLog({ path: directory.path, heartbeatMs: 200, revokeTimeoutMs: 1500 }),
  announcesRebalances: true,
  close: () => directory.remove(),
});
