import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  launchNodeExporter,
  launchTandem,
  launchVmagent,
  nodeExporter,
  type Peer,
  type TandemPeer,
  tempDir,
  until,
  vmagent,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { expectSameCopy } from '../../harness/judge/same-copy.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { writeConfig } from '../../harness/stage/backend.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { clusterStatus, untilElected } from '../../harness/stage/tandem-api.ts';

const CLUSTER = 'agents';
const OBSERVE_MS = 3000;

/** A vmagent that writes to both Tandem and its own recorder. */
interface Agent {
  readonly peer: Peer;
  readonly own: Recorder;
  stop(): Promise<void>;
}

const describeWith = await requires(vmagent, nodeExporter);

/**
 * vmagent 1.79.5 (Debian 12) strips labels that start with two underscores, so the label is `replica`. Version 1.150
 * sends zstd.
 */
describeWith('a pair of vmagents with a custom replica label', () => {
  let exporter: Peer;
  let target: Recorder;
  let tandem: TandemPeer;
  const agents: Agent[] = [];

  const launchAgent = async (replica: string): Promise<Agent> => {
    const folder = tempDir(`vmagent-${replica}`);
    const own = await new Recorder().start();
    const scrapes = await writeConfig(
      folder,
      `
global: { scrape_interval: 1s, external_labels: { cluster: ${CLUSTER}, replica: ${replica} } }
scrape_configs: [{ job_name: node, static_configs: [{ targets: ['127.0.0.1:${exporter.port}'] }] }]
`,
    );
    const peer = await launchVmagent({
      name: `vmagent-${replica}`,
      remoteWriteUrls: [`${tandem.url}/api/v1/write`, own.writeUrl],
      flags: [`-promscrape.config=${scrapes}`, '-remoteWrite.flushInterval=200ms'],
    });
    const agent: Agent = {
      peer,
      own,
      stop: async () => {
        await Promise.all([peer.stop(), own.stop(), folder.remove()]);
      },
    };
    agents.push(agent);
    return agent;
  };
  const status = () => clusterStatus(tandem.url, CLUSTER);
  const expectOneCopyOf = ({ own }: Agent, fromMs: number): Promise<void> =>
    expectSameCopy(target, own, CLUSTER, { fromMs, toMs: fromMs + OBSERVE_MS });

  beforeAll(async () => {
    [exporter, target] = await Promise.all([launchNodeExporter(), new Recorder().start()]);
    tandem = await launchTandem({
      command: 'up',
      config: `
dedup: { replica_label: replica, update_timeout: 1s, update_timeout_jitter: 0s, failover_timeout: 8s }
${forwardTo({ recorder: target })}
`,
    });
  });
  afterAll(async () => {
    await Promise.all(agents.map((agent) => agent.stop()));
    await tandem.stop();
    await Promise.all([exporter.stop(), target.stop()]);
  });

  test('only the elected agent is forwarded, and the standby takes over when it is killed', async () => {
    const a = await launchAgent('a');
    await untilElected(tandem.url, CLUSTER, 'a');
    const b = await launchAgent('b');
    await until(async () => (await status())?.replicas.length === 2, { what: 'replica b seen' });
    await expectOneCopyOf(a, Date.now());

    await a.peer.process.kill();
    await untilElected(tandem.url, CLUSTER, 'b');
    await expectOneCopyOf(b, (await status())?.elected?.sinceMs ?? 0);
    expect(target.labels).toContain('cluster');
    expect(target.labels).not.toContain('replica');
    expect(target.disorder).toEqual([]);
  });
});
