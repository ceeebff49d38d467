import { join } from 'node:path';

import { afterAll, describe, expect, test } from '@jest/globals';
import { decompress, type Protocol, scan } from '@tandem/remote-write';
import { tempDir } from '@tandem/testing';

import { type BodySpec, makeBodies, readBodies, SCRAPE_INTERVAL_MS, shapeOf, writeBodies } from '../../load/bodies.ts';

const LABELS = { clusterLabel: 'cluster', replicaLabel: '__replica__' };
const specOf = (protocol: Protocol): BodySpec => ({
  protocol,
  samples: 200,
  count: 40,
  seed: 7,
  startMs: 1_700_000_000_000,
});

describe.each<Protocol>(['v1', 'v2'])('bodies of %s', (protocol) => {
  const spec = specOf(protocol);
  const bodies = makeBodies(spec);

  test('are valid, have the requested size and belong to one replica each', () => {
    for (const body of bodies) {
      const scanned = scan(protocol, body.raw, LABELS);
      expect(scanned).toMatchObject({
        ok: true,
        summary: {
          series: spec.samples,
          samples: spec.samples,
          identity: { kind: 'uniform', cluster: body.cluster, replica: body.replica },
        },
      });
    }
  });

  test('are compressed as snappy blocks', () => {
    for (const { raw, snappy } of bodies) {
      const inflated = decompress(snappy, 1_048_576);
      expect(inflated.ok && Buffer.compare(inflated.data, raw)).toBe(0);
    }
  });

  test('are determined by the seed', () => {
    const bytes = (seed: number) => makeBodies({ ...spec, seed }).map(({ raw }) => Buffer.from(raw).toString('base64'));
    expect(bytes(7)).toEqual(bytes(7));
    expect(new Set([...bytes(7), ...bytes(8)]).size).toBe(2 * spec.count);
  });

  test('advance by one scrape interval for each replica', () => {
    const times = new Map<string, number[]>();
    for (const { cluster, replica, raw } of bodies) {
      const scanned = scan(protocol, raw, LABELS);
      const key = `${cluster} ${replica}`;
      if (scanned.ok) times.set(key, [...(times.get(key) ?? []), scanned.summary.minTimestampMs ?? 0]);
    }
    for (const of of times.values()) {
      expect(of).toEqual(of.map((_, scrape) => spec.startMs + scrape * SCRAPE_INTERVAL_MS));
    }
  });
});

test('bodies look like those of a Kubernetes cluster: about 13 labels, and snappy makes 1.0 several times smaller', () => {
  const spec = specOf('v1');
  const shape = shapeOf(spec, makeBodies(spec));
  expect(shape.labelsPerSeries).toBeGreaterThan(12);
  expect(shape.labelsPerSeries).toBeLessThan(15);
  expect(shape.rawBytesPerSample / shape.snappyBytesPerSample).toBeGreaterThan(4);
});

test('bodies come from the requested number of clusters, with two replicas each', () => {
  const bodies = makeBodies({ ...specOf('v1'), samples: 1, count: 60, clusters: 20 });
  expect(new Set(bodies.map(({ cluster }) => cluster)).size).toBe(20);
  expect(new Set(bodies.map(({ cluster, replica }) => `${cluster} ${replica}`)).size).toBe(40);
});

const dir = tempDir('body-file');
afterAll(() => dir.remove());

test('bodies survive a round trip through a file, including empty ones', async () => {
  const bodies = [new Uint8Array([1, 2, 3]), new Uint8Array(), new Uint8Array([4])];
  const read = await readBodies(await writeBodies(join(dir.path, 'bodies'), bodies));
  expect(read.map((body) => [...body])).toEqual([[1, 2, 3], [], [4]]);
});
