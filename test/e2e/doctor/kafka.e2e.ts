import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  acquireKafka,
  createTopics,
  kafka,
  launchAlerts,
  launchTandem,
  redis,
  ScriptedServer,
  type TandemPeer,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { write } from '../../harness/load/write-request.ts';
import { type Backend, KafkaAndRedis, kafkaConfig } from '../../harness/stage/backend.ts';
import { clockAhead, runDoctor, untilDiagnosed } from './run-doctor.ts';

const describeWithServers = await requires(kafka, redis);

describeWithServers('tandem doctor on Kafka and Redis', () => {
  let servers: KafkaAndRedis;
  let backend: Backend;
  let target: ScriptedServer;
  const running: TandemPeer[] = [];
  const site = (): string =>
    `${backend.config}\ndedup: { failover_timeout: 10m }\nweb: { allowed_hosts: [localhost] }\nforward: { targets: [{ name: store, url: "${target.url}" }] }`;
  const send = (): Promise<unknown> =>
    write(running[0]?.url ?? '', { metric: 'up', cluster: 'team1', replica: 'a', timestampsMs: [Date.now()] });

  beforeAll(async () => {
    servers = await KafkaAndRedis.shared();
    backend = await servers.open();
    target = await new ScriptedServer().start();
    running.push(await launchTandem({ command: 'up', config: site() }));
  });
  afterAll(async () => {
    await Promise.all(running.map((tandem) => tandem.stop()));
    await target.stop();
    await backend.remove();
    await servers.stop();
  });

  test('finds nothing wrong with a healthy site', async () => {
    await untilDiagnosed(async () => {
      await send();
      const { code, states } = await runDoctor(backend.dir, site());
      expect([code, states]).toMatchObject([0, { log: 'ok', lag: 'ok', instances: 'ok', clocks: 'ok', leases: 'ok' }]);
    });
  });

  test('blames this machine’s clock, and not the instances, if it is ahead', async () => {
    await send();
    const { states, texts } = await runDoctor(backend.dir, site(), { env: clockAhead(630) });
    expect(states).toMatchObject({ instances: 'ok', clocks: 'warning' });
    expect(texts['clocks']).toMatch(/this machine is 10m \d+s ahead/u);
  });

  test('reports an instance whose clock is ahead and whose configuration differs', async () => {
    const config = `${site()}\ningest: { max_labels: 7 }`;
    const ingest = await launchTandem({ command: 'ingest', config, env: clockAhead(90) });
    running.push(ingest);
    await untilDiagnosed(async () => {
      const { texts } = await runDoctor(backend.dir, site());
      expect(texts['clocks']).toMatch(/ingest.*1m \d+s ahead/u);
      expect(texts['instances']).toMatch(/different configurations/u);
    });
  });

  test('passes a lone alerts service, unless a target waits for samples', async () => {
    const config = kafkaConfig(await acquireKafka(), { partitions: 1 });
    const file = join(backend.dir, 'lone.yaml');
    await writeFile(file, config);
    await createTopics(config);
    const routes = 'route: { receiver: team }\nreceivers: [{ name: team }]';
    const alerts = await launchAlerts({ dir: backend.dir, config: routes, flags: [`--tandem.config-file=${file}`] });
    try {
      await untilDiagnosed(async () => {
        const diagnosis = await runDoctor(backend.dir, config);
        expect(diagnosis).toMatchObject({ code: 0, texts: { instances: expect.stringContaining('running (alerts)') } });
      });
      const forward = `forward: { targets: [{ name: store, url: "${target.url}" }] }`;
      const { code, texts } = await runDoctor(backend.dir, config + forward);
      expect([code, texts['instances']]).toEqual([1, expect.stringContaining('No instance of ingest')]);
    } finally {
      await alerts.process.stop();
    }
  });

  test('names missing topics, and does not create them', async () => {
    const config = kafkaConfig(await acquireKafka(), {});
    for (let run = 0; run < 2; run++) {
      const { code, texts } = await runDoctor(backend.dir, config);
      expect([code, texts['log']]).toEqual([
        1,
        expect.stringMatching(/samples.* missing: run "tandem topics create"/u),
      ]);
    }
  });
});
