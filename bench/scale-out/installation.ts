import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { launchNullSink, type NullSink } from '@tandem/system-tests/harness/servers/null-sink';
import { kafkaBackend } from '@tandem/system-tests/harness/stage/backend';
import { runAllSteps } from '@tandem/system-tests/harness/stage/cleanup';
import { type Service, SERVICES } from '@tandem/system-tests/harness/stage/instance';
import { type CountedTandem, launchCountedTandem } from '@tandem/system-tests/harness/stage/work-counts';
import { acquireRedis, type KafkaProcess } from '@tandem/testing';

export interface Member {
  readonly service: Service;
  readonly tandem: CountedTandem;
}

export interface Installation {
  readonly members: readonly Member[];
  /** One for each instance of ingest. */
  readonly writeUrls: readonly string[];
  readonly sink: NullSink;
  /** Adds the remaining instances one after the other, as an operator does when the load has grown. */
  readonly scaleOut: () => Promise<void>;
}

/** This is the default of `stream.partitions`. */
export const PARTITIONS = 8;

/** Every pod has this counter, so rollup reads all samples and keeps few. */
const RULES = `
groups:
  - name: cpu
    rules:
      - record: cluster:process_cpu_seconds:rate2m
        expr: sum by (cluster) (rate(process_cpu_seconds_total[2m]))
`;

/** Starts every ingest, and one dedup, rollup and forward. The caller adds the other instances with `scaleOut`. */
export async function withInstallation<T>(
  broker: KafkaProcess,
  instances: number,
  use: (installation: Installation) => Promise<T>,
): Promise<T> {
  const ends: (() => unknown)[] = [];
  try {
    const redis = await acquireRedis();
    ends.unshift(() => redis.close());
    const sink = await launchNullSink('v1');
    ends.unshift(() => sink.stop());
    const backend = await kafkaBackend(broker, { redis, partitions: PARTITIONS, kafka: 'replication_factor: 1' });
    ends.unshift(() => backend.remove());
    await writeFile(join(backend.dir, 'rules.yml'), RULES);
    const config = backend.config + servicesConfig(sink);
    const members: Member[] = [];
    const launchUpTo = async (countOf: (service: Service) => number): Promise<void> => {
      for (const service of SERVICES) {
        while (members.filter((member) => member.service === service).length < countOf(service)) {
          const tandem = await launchCountedTandem({ command: service, config, dir: backend.dir });
          ends.unshift(() => tandem.stop());
          members.push({ service, tandem });
        }
      }
    };
    await launchUpTo((service) => (service === 'ingest' ? instances : 1));
    const ingests = members.filter(({ service }) => service === 'ingest');
    const writeUrls = ingests.map(({ tandem }) => `${tandem.url}/api/v1/write`);
    return await use({ members, sink, writeUrls, scaleOut: () => launchUpTo(() => instances) });
  } finally {
    await runAllSteps(ends);
  }
}

function servicesConfig(sink: NullSink): string {
  return `
process: { threads: 1 }
dedup: { max_clusters: 0 }
rollup: { rule_files: [rules.yml] }
forward: { targets: [{ name: store, url: "${sink.writeUrl}" }] }
`;
}
