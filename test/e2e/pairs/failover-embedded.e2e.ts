import { afterAll, beforeAll } from '@jest/globals';
import { launchTandem, nodeExporter, prometheus, prometheus3, type TandemPeer, victoriaMetrics } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { alternateEncoding, withSwitchableEncoding } from '../../harness/stage/alternating-encoding.ts';
import {
  describeFailovers,
  launchSurroundings,
  pipelineConfig,
  SPREAD,
  SPREAD_CLUSTER,
  type Stage,
  type Surroundings,
} from './failover-scenario.ts';

const describeWith = await requires(prometheus, nodeExporter, victoriaMetrics);
const describeWithPrometheus3 = await requires(prometheus3);

describeWith('a pair writing to tandem up, on the embedded log', () => {
  let surroundings: Surroundings;
  let tandem: TandemPeer;
  let stopSwitching: () => void;
  beforeAll(async () => {
    surroundings = await launchSurroundings();
    const config = withSwitchableEncoding(`stream: { ${SPREAD} }${pipelineConfig(surroundings)}`);
    tandem = await launchTandem({ command: 'up', config });
    stopSwitching = alternateEncoding(tandem.dir);
  });
  afterAll(async () => {
    stopSwitching();
    await tandem.stop();
    await surroundings.stop();
  });
  const stage = (): Stage => ({ ...surroundings, ingest: tandem, dedup: tandem });

  describeFailovers(
    [
      { title: 'the packaged Prometheus', cluster: 'packaged', packaged: true },
      { title: 'a cluster spread over shards', cluster: SPREAD_CLUSTER, packaged: true },
    ],
    stage,
  );

  describeWithPrometheus3('Prometheus 3', () => {
    describeFailovers(
      [
        { title: 'with remote write 1.0', cluster: 'newer-v1', packaged: false },
        {
          title: 'with remote write 2.0',
          cluster: 'newer-v2',
          packaged: false,
          protobufMessage: 'io.prometheus.write.v2.Request',
        },
      ],
      stage,
    );
  });
});
