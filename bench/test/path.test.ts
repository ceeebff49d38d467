import { describe, expect, it } from '@jest/globals';

import { decodeBody } from '@tandem/system-tests/harness/data/decode-body';
import { Pairs } from '../path/pairs.ts';
import { expectOneCopy } from '../path/relays.ts';
import { type PathRun, pathTables } from '../path/report.ts';

describe('the path benchmark', () => {
  it('sends the same samples in both protocols, and continues each series in the next round', () => {
    const [v1 = [], v2] = (['v1', 'v2'] as const).map((protocol) => {
      const shape = { pairs: 1, shards: 1, requests: 1, samplesPerRequest: 1 };
      const pairs = new Pairs(protocol, shape, { seed: 1, startMs: 1e12 });
      const bodies = [pairs.next(1), pairs.next(1)].flatMap(({ shards }) => shards.flatMap((shard) => shard.bodies));
      return bodies.flatMap((body) => decodeBody(protocol, body));
    });
    expect(v2).toEqual(v1);
    expect(v1.map(({ samples }) => (samples[0]?.timestampMs ?? 0) - 1e12)).toEqual([0, 4000, 15_000, 19_000]);
    expect(v1[3]?.labels).toEqual({ ...v1[0]?.labels, __replica__: 'prometheus-k8s-1' });
  });

  it.each([
    [{ samples: 49 }, '49 arrived'],
    [{ samples: 51 }, '51 arrived'],
    [{ samples: 50, replicaRequests: 1 }, 'replica label'],
    [{ samples: 50, opaqueRequests: 1 }, 'could not read'],
  ])('fails a run of 100 samples whose sink counts %j', (counts, message) => {
    const none = { requests: 0, bytes: 0, samples: 0, replicaRequests: 0, opaqueRequests: 0 };
    expect(() => expectOneCopy(50, none, { ...none, ...counts })).toThrow(message);
  });

  it('compares runs of the same round, with system time and the broker included', () => {
    const cpu = { userSeconds: 0.5, systemSeconds: 0.5 };
    const run = {
      round: 1,
      route: '1.0',
      version: '',
      requests: 1,
      samples: 1e6,
      bytes: 0,
      peakMemoryBytes: 0,
      cpu,
    } as const;
    const runs: PathRun[] = [
      { ...run, subject: 'vmagent-zstd', round: 2 },
      { ...run, subject: 'vmagent-zstd', cpu: { userSeconds: 6, systemSeconds: 0 } },
      { ...run, subject: 'tandem-kafka', route: '2.0', brokerCpu: cpu },
    ];
    expect(pathTables(runs).at(-1)).toContain('| 2.0, tandem-kafka | 3.00 [3.00–3.00] |');
  });
});
