import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { launchPrometheus, launchTandem, type Peer, prometheus3, type TandemPeer } from '@tandem/testing';

import { REPLICA_LABEL } from '../../harness/data/samples.ts';
import { EMBEDDED } from '../../harness/stage/backend.ts';
import { runAllSteps, settleAll, withCleanup } from '../../harness/stage/cleanup.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { FAST_DISCOVERY } from '../../harness/stage/prometheus.ts';
import { untilElected, untilSeen } from '../../harness/stage/tandem-api.ts';
import { JOBS, type Replica, Targets } from './targets.ts';

export const INTERVAL_MS = 5000;
export const RECORDED_TOP = 'pod:queue_seconds:top3';

/**
 * Each names what its replica `b` got first. In `upgrade` that is Prometheus 3, and in `relabel` a rule that adds a
 * label to the `http_` series.
 */
const CLUSTERS = ['upgrade', 'relabel'] as const;

type Cluster = (typeof CLUSTERS)[number];

export interface Pair {
  readonly cluster: Cluster;
  readonly targets: Targets;
  readonly replicas: Readonly<Record<Replica, Peer>>;
}

export interface Stage {
  readonly store: Peer;
  readonly tandem: Readonly<Record<'ingest' | 'dedup' | 'forward', TandemPeer>>;
  readonly pairs: readonly Pair[];
}

/** Registers something to be stopped at the end of the run. */
type Keep = <T extends { stop(): Promise<unknown> }>(one: T) => T;

/** `script` starts another build of Tandem than this one. */
export function withStage<T>(script: string | undefined, use: (stage: Stage) => Promise<T>): Promise<T> {
  const ends: (() => unknown)[] = [];
  const keep: Keep = (one) => {
    ends.unshift(() => one.stop());
    return one;
  };
  return withCleanup(
    async () => use(await launchStage(script, keep)),
    () => runAllSteps(ends),
  );
}

async function launchStage(script: string | undefined, keep: Keep): Promise<Stage> {
  await prometheus3.acquire();
  const flags = ['--web.enable-remote-write-receiver'];
  const store = keep(await launchPrometheus({ name: 'store', config: '{}', flags }));
  const backend = await EMBEDDED.open();
  keep({ stop: () => backend.remove() });
  const { dir } = backend;
  const config = backend.config + forwardTo({ store: { writeUrl: `${store.url}/api/v1/write` } });
  const launch = async (command: string) => keep(await launchTandem({ command, config, dir, script }));
  const tandem = { ingest: await launch('ingest'), dedup: await launch('dedup'), forward: await launch('forward') };
  const ruleFile = join(dir, 'rules.yml');
  const rules = [{ record: RECORDED_TOP, expr: 'topk(3, pod_queue_seconds)' }];
  await writeFile(ruleFile, JSON.stringify({ groups: [{ name: 'top', rules }] }));

  const launchPair = async (cluster: Cluster): Promise<Pair> => {
    const targets = keep(await new Targets().start());
    const launchReplica = async (replica: Replica): Promise<Peer> => {
      const packaged = cluster === 'upgrade' && replica === 'a';
      const interval = `${INTERVAL_MS}ms`;
      const text = JSON.stringify({
        global: {
          scrape_interval: interval,
          evaluation_interval: interval,
          external_labels: { cluster, [REPLICA_LABEL]: replica },
        },
        rule_files: [ruleFile],
        scrape_configs: scrapeConfigs(cluster, replica, targets.port),
        remote_write: [
          {
            url: `${tandem.ingest.url}/api/v1/write`,
            // With more shards, a sender delivers a scrape in parts that are seconds apart, to any store.
            queue_config: { max_shards: 1 },
            protobuf_message: cluster === 'upgrade' && !packaged ? 'io.prometheus.write.v2.Request' : undefined,
          },
        ],
      });
      const name = `${cluster}-${replica}`;
      return keep(await launchPrometheus({ name, packaged, config: text, flags: FAST_DISCOVERY }));
    };
    const a = await launchReplica('a');
    await untilElected(tandem.dedup.url, cluster, 'a', { intervalMs: 250 });
    const b = await launchReplica('b');
    await untilSeen(tandem.dedup.url, cluster, 'b');
    return { cluster, targets, replicas: { a, b } };
  };
  return { store, tandem, pairs: await settleAll(CLUSTERS.map(launchPair)) };
}

function scrapeConfigs(cluster: Cluster, replica: Replica, port: number): readonly object[] {
  const addZone = { source_labels: ['__name__'], regex: 'http_.*', target_label: 'zone', replacement: 'west' };
  return Object.entries(JOBS)
    .filter(([job]) => job !== 'added' || replica === 'b')
    .map(([job, instances]) => ({
      job_name: job,
      metrics_path: `/${replica}/${job}`,
      static_configs: instances.map((instance) => ({ targets: [`127.0.0.1:${port}`], labels: { instance } })),
      metric_relabel_configs: cluster === 'relabel' && replica === 'b' ? [addZone] : [],
    }));
}
