import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { ClusterStatus, DedupStatus } from '@tandem/tandem';
import {
  launchNodeExporter,
  launchTandem,
  nodeExporter,
  type Peer,
  prometheus,
  runTandem,
  type TandemPeer,
  tempDir,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { within } from '../../harness/data/samples.ts';
import { seamFaults, SPACING_MS } from '../../harness/judge/compare.ts';
import { expectSameCopy } from '../../harness/judge/same-copy.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { ADMIN_USERS, AS_ADMIN } from '../../harness/stage/admin-user.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { launchReplica } from '../../harness/stage/prometheus.ts';

const CLUSTER = 'prod';
const OBSERVE_MS = 3000;

/** Both teams use the same cluster name under different labels. */
const TEAMS = [
  { tenant: 'team-a', clusterLabel: 'cluster', replicaLabel: '__replica__' },
  { tenant: 'team-b', clusterLabel: 'k8s_cluster', replicaLabel: 'prometheus_replica' },
] as const;
type Team = (typeof TEAMS)[number];

/** Tokens identify the tenants, because the distribution's Prometheus sends no custom headers. */
const CONFIG = `
web: { config_file: web.yml }
ingest:
  credentials:
    - { bearer_token_file: team-a.token, tenant: team-a }
    - { bearer_token_file: team-b.token, tenant: team-b }
dedup:
  update_timeout: 1s
  update_timeout_jitter: 0s
  failover_timeout: 8s
  overrides: [{ tenant: team-b, cluster_label: k8s_cluster, replica_label: prometheus_replica }]
`;

/** A Prometheus that writes to both Tandem and its own recorder. */
interface Replica {
  readonly peer: Peer;
  readonly own: Recorder;
}

const describeWith = await requires(prometheus, nodeExporter);

describeWith('pairs of two tenants with different HA labels', () => {
  const folder = tempDir('tenant-labels');
  const replicas: Replica[] = [];
  let exporter: Peer;
  let target: Recorder;
  let tandem: TandemPeer;

  const launch = async ({ tenant, clusterLabel, replicaLabel }: Team, replica: string): Promise<Replica> => {
    const own = await new Recorder().start();
    const peer = await launchReplica({
      packaged: true,
      externalLabels: { [clusterLabel]: CLUSTER, [replicaLabel]: replica },
      jobs: { node: exporter.port },
      remoteWrite: [`${tandem.url}/api/v1/write`, own.writeUrl].map((url) => ({
        url,
        authorization: { credentials: `token-of-${tenant}` },
        queue_config: { batch_send_deadline: '100ms' },
      })),
    });
    replicas.push({ peer, own });
    return { peer, own };
  };
  const status = async ({ tenant }: Team): Promise<ClusterStatus | undefined> => {
    const response = await fetch(`${tandem.url}/api/v1/ha/clusters`, { headers: AS_ADMIN });
    const { clusters } = (await response.json()) as DedupStatus;
    return clusters.find((each) => each.tenant === tenant && each.cluster === CLUSTER);
  };
  const untilElected = (team: Team, wanted: string): Promise<unknown> =>
    until(async () => (await status(team))?.elected?.replica === wanted, {
      what: `replica ${wanted} of ${team.tenant} elected`,
    });
  /** Recorders group series by the label `cluster`. */
  const filed = ({ clusterLabel }: Team): string => (clusterLabel === 'cluster' ? CLUSTER : '');
  const expectOneCopyOf = (team: Team, { own }: Replica, fromMs: number): Promise<void> =>
    expectSameCopy(target, own, filed(team), { fromMs, toMs: fromMs + OBSERVE_MS });

  beforeAll(async () => {
    [exporter, target] = await Promise.all([launchNodeExporter(), new Recorder().start()]);
    for (const { tenant } of TEAMS) writeFileSync(path.join(folder.path, `${tenant}.token`), `token-of-${tenant}\n`);
    writeFileSync(path.join(folder.path, 'web.yml'), JSON.stringify({ basic_auth_users: ADMIN_USERS }));
    const forward = forwardTo({ recorder: target });
    tandem = await launchTandem({ command: 'up', dir: folder.path, config: `${CONFIG}${forward}\n` });
  });
  afterAll(async () => {
    await Promise.all(replicas.map(({ peer }) => peer.stop()));
    await tandem.stop();
    await Promise.all([exporter.stop(), target.stop(), ...replicas.map(({ own }) => own.stop())]);
    await folder.remove();
  });

  /** Expects one copy while both replicas run, and no gap when the elected one is killed. */
  const expectFailover = async (team: Team): Promise<void> => {
    const a = await launch(team, 'a');
    await untilElected(team, 'a');
    const b = await launch(team, 'b');
    await until(async () => (await status(team))?.replicas.length === 2, { what: `replica b of ${team.tenant} seen` });
    const fromMs = Date.now();
    await expectOneCopyOf(team, a, fromMs);

    await a.peer.process.kill();
    await untilElected(team, 'b');
    const electedMs = (await status(team))?.elected?.sinceMs ?? 0;
    await expectOneCopyOf(team, b, electedMs);
    const span = { fromMs, toMs: electedMs + OBSERVE_MS };
    const bounds = { spacingMs: SPACING_MS, replicas: [within(b.own.samples(filed(team)), span)] };
    expect(seamFaults(within(target.samples(filed(team)), span), bounds)).toEqual([]);
  };

  test('each come out as one copy without a replica label, even across a failover', async () => {
    await Promise.all(TEAMS.map(expectFailover));
    expect(target.labels).toEqual(expect.arrayContaining(['cluster', 'k8s_cluster']));
    expect(target.labels.filter((label) => label.includes('replica'))).toEqual([]);
    expect(target.disorder).toEqual([]);
  });

  test('are explained by the labels of their tenant', async () => {
    const now = String(Math.floor(Date.now() / 1000));
    const args = ['ha', 'explain', 'up{k8s_cluster="prod"}', now, '--window=5m', '--json', '--config.file=up.yaml'];
    const { output } = await runTandem(args, { cwd: folder.path });
    const { tenant, copies } = JSON.parse(output) as {
      readonly tenant: string;
      readonly copies: readonly { readonly verdict: string; readonly replica: string }[];
    };
    expect(tenant).toBe('team-b');
    const verdicts = new Set(copies.map(({ replica, verdict }) => `${replica} ${verdict}`));
    expect([...verdicts]).toEqual(expect.arrayContaining(['a emitted', 'b standby', 'b read-again', 'b emitted']));
  });
});
