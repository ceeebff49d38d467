import { expect } from '@jest/globals';
import { rejectRecord } from '@tandem/records';
import { compress, encode } from '@tandem/remote-write';
import { launchTandem, until } from '@tandem/testing';

import { postOrThrow } from '../../harness/load/write-request.ts';
import type { Backend } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { readTopic } from '../../harness/stage/topics.ts';
import { samplesIn, type Script, ScriptedTarget } from './scripted-target.ts';

export interface Behaviour {
  readonly name: string;
  readonly script: Script;
  readonly config?: object;
  /** A part of a line that Tandem must log. */
  readonly logs?: string;
  readonly refuses?: (sample: string) => boolean;
  /** Whether a part of the record that hangs must be answered before the kill. */
  readonly isCutInRecord?: boolean;
}

const V2 = { protobuf_message: 'io.prometheus.write.v2.Request' };
const NAMES = Array.from({ length: 12 }, (_, index) => `m${index}`);
const isBad = (sample: string): boolean => sample.startsWith('m7@');

export const HEALTHY: Behaviour = { name: 'healthy', script: () => false };

export const BEHAVIOURS: readonly Behaviour[] = [
  {
    name: 'answers-413',
    script: ({ samples }) => samples.length > 5 && [413],
    logs: 'sending smaller requests',
    isCutInRecord: true,
  },
  {
    name: 'answers-413-to-shards',
    script: ({ samples }) => samples.length > 2 && [413],
    config: { queue_config: { min_shards: 2 } },
    isCutInRecord: true,
  },
  {
    name: 'answers-some-shards',
    script: () => false,
    config: { queue_config: { min_shards: 4 } },
    isCutInRecord: true,
  },
  {
    name: 'answers-400',
    script: ({ samples }) => samples.some(isBad) && [400],
    refuses: isBad,
    logs: 'record rejected',
  },
  { name: 'answers-415', script: ({ protocol }) => protocol === 'v2' && [415], config: V2, logs: 'sending 1.0' },
  { name: 'ignores-v2', script: ({ protocol }) => protocol === 'v2' && [204], config: V2, logs: 'sending 1.0' },
  {
    name: 'asks-for-an-hour',
    script: ({ attempt }) => attempt === 0 && [503, { 'retry-after': '3600' }],
    config: { max_retry_after: '100ms' },
    logs: 'max_retry_after limits the wait',
  },
  ...[301, 307, 308].map((status): Behaviour => ({
    name: `answers-${status}`,
    script: ({ path }) => path !== '/moved' && [status, { location: '/moved' }],
  })),
  ...[401, 403, 404].map((status): Behaviour => ({
    name: `answers-${status}`,
    script: ({ attempt }) => attempt < 2 && [status],
  })),
];

/** Writes one sample per series, and returns the samples. */
export async function writeScrape(
  url: string,
  timestampMs: number,
  names = NAMES,
  replica: Readonly<Record<string, string>> = { __replica__: 'a' },
): Promise<string[]> {
  const series = names.map((__name__) => ({
    labels: Object.entries({ __name__, cluster: 'c', ...replica }).map(([name, value]) => ({ name, value })),
    samples: [{ timestampMs, value: 1 }],
  }));
  await postOrThrow(`${url}/api/v1/write`, compress(encode('v1', series)));
  return names.map((name) => `${name}@${timestampMs}`);
}

/** Forwards to a target for each behaviour, and kills Tandem while each has stored a request without answering it. */
export async function expectDeliveryAcrossKill(backend: Backend, behaviours: readonly Behaviour[]): Promise<void> {
  const targets = await Promise.all(
    behaviours.map(async (each) => ({ ...each, server: await new ScriptedTarget(each.script).start() })),
  );
  const entries = targets.map(({ name, server, config }) => ({ name, url: server.writeUrl, timeout: '5m', ...config }));
  const config = `${backend.config}\nforward: ${JSON.stringify({ commit_interval: '1m', targets: entries })}`;
  const tandem = await launchTandem({ command: 'up', config, dir: backend.dir });
  const startMs = Date.now();
  const sent: string[] = [];
  const write = async (...offsetsMs: number[]): Promise<void> => {
    for (const offsetMs of offsetsMs) sent.push(...(await writeScrape(tandem.url, startMs + offsetMs)));
  };
  const acceptable = ({ refuses }: Behaviour): string[] => sent.filter((sample) => refuses?.(sample) !== true);
  const delivered = async (): Promise<void> => {
    for (const target of targets)
      await until(() => new Set(target.server.stored).size >= acceptable(target).length, {
        what: `all samples at ${target.name}`,
      });
  };
  try {
    await write(0, 1, 2);
    await delivered();
    for (const { server } of targets) server.hangs = (samples) => samples.includes(`${NAMES.at(-1)}@${startMs + 3}`);
    await write(3, 4, 5);
    for (const { name, server, isCutInRecord = false } of targets) {
      const isAnswered = (sample: string): boolean =>
        sample.endsWith(`@${startMs + 3}`) && !server.unanswered.includes(sample);
      await until(() => server.unanswered.length > 0 && (!isCutInRecord || server.stored.some(isAnswered)), {
        what: `a request that hangs at ${name}`,
      });
      server.hangs = () => true;
      // Forward counts the answers of an unfinished round when it has committed them.
      const counted = (): Promise<number> => metric(tandem.url, 'tandem_forward_samples_total', { target: name });
      await until(async () => (await counted()) === server.stored.length - server.unanswered.length, {
        what: `the answers of ${name} to be committed`,
      });
    }
    await write(6, 7);
    const output = tandem.process.output.text;
    await tandem.process.kill();
    for (const { server } of targets) server.hangs = () => false;
    await tandem.process.start();
    await write(8, 9);
    await delivered();
    expect(await tandem.stop()).toEqual({ code: 0, signal: null });

    const rejects = await readRejects(backend);
    for (const target of targets) {
      const { name, server, logs = '', refuses = () => false } = target;
      expect({
        name,
        firstArrivals: bySeries([...new Set(server.stored)]),
        duplicates: bySeries(server.stored.filter((sample, index) => server.stored.indexOf(sample) < index)),
        rejects: rejects.get(`forward/${name}`) ?? [],
      }).toEqual({
        name,
        firstArrivals: bySeries(acceptable(target)),
        duplicates: bySeries(server.unanswered),
        rejects: sent.filter(refuses),
      });
      expect(output).toContain(logs);
    }
  } finally {
    await runAllSteps([
      () => tandem.stop(),
      ...targets.map(
        ({ server }) =>
          () =>
            server.stop(),
      ),
      () => backend.remove(),
    ]);
  }
}

function bySeries(samples: readonly string[]): string[][] {
  return NAMES.map((name) => samples.filter((sample) => sample.startsWith(`${name}@`)));
}

async function readRejects(backend: Backend): Promise<Map<string, string[]>> {
  const log = await backend.openLog();
  const samples = new Map<string, string[]>();
  try {
    for await (const { record } of readTopic(log, `${backend.prefix}rejects`)) {
      const decoded = rejectRecord.decode(record);
      if (!decoded.ok) throw new Error(`cannot decode reject ${record.offset}`);
      const { by, value } = decoded.value;
      samples.set(by, [...(samples.get(by) ?? []), ...samplesIn('v1', value ?? new Uint8Array())]);
    }
  } finally {
    await log.close();
  }
  return samples;
}
