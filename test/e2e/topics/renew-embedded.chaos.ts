import { join } from 'node:path';

import { afterAll, beforeAll, describe } from '@jest/globals';
import { launchTandem, type TandemPeer } from '@tandem/testing';

import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { describeRenewal, SPREAD_BEFORE } from './renew-scenario.ts';

describe('resharding clusters in tandem up, on the embedded log', () => {
  const target = new Recorder();
  let tandem: TandemPeer;
  beforeAll(async () => {
    await target.start();
    tandem = await launchTandem({
      command: 'up',
      config: `
stream: { partitions: 4, encoding: compact, spread: [${SPREAD_BEFORE}] }
dedup: { failover_timeout: 16s, update_timeout: 1s, update_timeout_jitter: 0s }
${forwardTo({ recorder: target })}
`,
    });
  });
  afterAll(async () => {
    await tandem.stop();
    await target.stop();
  });

  describeRenewal(() => ({
    ingestUrl: tandem.url,
    dedupUrl: tandem.url,
    configFile: 'up.yaml',
    configFiles: [join(tandem.dir, 'up.yaml')],
    folder: tandem.dir,
    target,
  }));
});
