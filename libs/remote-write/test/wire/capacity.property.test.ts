import { describe, expect, it } from '@jest/globals';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { type Protocol, rewrite, scan } from '../../src/index.ts';
import { WalkError } from '../../src/wire/walk-error.ts';
import { REQUEST, WasmInstance } from '../../src/wire/wasm-instance.ts';
import { damaged } from '../arbitraries.ts';
import { expectOk } from '../oracle.ts';

const LABELS = { clusterLabel: 'cluster', replicaLabel: '__replica__' };
const MIB = 1 << 20;
/** Word index of the current series' fields, as in `memory.as`. */
const SERIES = 0x400 / 4;
const WORDS = 16;
const FINGERPRINTS_AND_UTF8 = 3;

/** Encodes any length as a five-byte varint. */
function lengthOf(length: number): readonly number[] {
  return [0, 7, 14, 21, 28].map((shift) => ((length >>> shift) & 0x7f) | (shift < 28 ? 0x80 : 0));
}

/** Builds a request with one series of `length` bytes, made of `first` and then repeats of `again`. */
function oneSeries(version: Protocol, first: readonly number[], again: readonly number[], length: number): Uint8Array {
  const head = [0x78, 0x01, version === 'v1' ? 0x0a : 0x2a, ...lengthOf(length), ...first];
  const bytes = new Uint8Array(head.length - first.length + length);
  bytes.set(head);
  Buffer.from(bytes.buffer).fill(Buffer.from(again), head.length);
  return bytes;
}

/** Returns a walk's results or problem, and whether it stayed within the memory it asked for. */
function walked(
  instance: WasmInstance,
  version: Protocol,
  bytes: Uint8Array,
  isCounted: boolean,
): { results: unknown[]; inBounds: boolean } {
  const { walk, words } = instance;
  const protocol = version === 'v1' ? 1 : 2;
  instance.put(bytes);
  let end = walk.estimatedBytes(protocol, bytes.length);
  const results: unknown[] = [];
  if (isCounted) {
    try {
      walk.count(protocol, bytes.length);
    } catch {
      results.length = 0;
    }
    end = walk.countedBytes(protocol, bytes.length);
  }
  instance.bytes.fill(0xaa, end, end + 4096);
  try {
    walk.begin(protocol, bytes.length, FINGERPRINTS_AND_UTF8, 0, 0, 0);
    for (let found = walk.next(); found > 0; found = walk.next())
      results.push([...words.subarray(SERIES, SERIES + WORDS)]);
  } catch {
    results.push([...words.subarray(REQUEST, REQUEST + 3)]);
  }
  return { results, inBounds: instance.bytes.subarray(end, end + 4096).every((byte) => byte === 0xaa) };
}

describe('the memory for a walk', () => {
  it('suffices for any request when counted exactly', async () => {
    const instance = new WasmInstance();
    await fc.assert(
      fc.property(damaged, ([version, bytes]) => {
        const counted = walked(instance, version, bytes, true);
        expect(counted).toEqual(walked(instance, version, bytes, false));
        expect(counted.inBounds).toBe(true);
      }),
      { numRuns: testRuns(170) },
    );
  });

  it.each<Protocol>(['v1', 'v2'])('over %s follows actual needs rather than the worst case', (version) => {
    // If this 60 MiB unknown field were labels, it would need over 4 GiB of lists.
    const length = 60 * MIB;
    const large = oneSeries(version, [0x3a, ...lengthOf(length - 6)], [0], length);
    expect(expectOk(scan(version, large, LABELS)).summary.series).toBe(1);
    expect(expectOk(rewrite(version, large, { replicaLabel: '__replica__' })).droppedSamples).toBe(0);
  });

  it.each<Protocol>(['v1', 'v2'])('over %s grows for half a million samples in one series', (version) => {
    const many = oneSeries(version, [], [0x12, 0x00], 1_000_000);
    expect(expectOk(scan(version, many, LABELS)).summary.samples).toBe(500_000);
  });

  it.each<[Protocol, string, readonly number[]]>([
    ['v1', 'samples', [0x12, 0x00]],
    ['v1', 'labels', [0x0a, 0x00]],
    ['v2', 'samples', [0x12, 0x00]],
    ['v2', 'references', [0x08, 0x00]],
  ])('over %s is denied for millions of %s in one series', (version, _, field) => {
    const before = process.memoryUsage().arrayBuffers;
    const result = scan(version, oneSeries(version, [], field, 10_000_000), LABELS);
    expect(result).toMatchObject({ ok: false, problem: { code: 'too-large' } });
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(128 * MIB);
  });

  it('is reported as no-memory if allocation fails', () => {
    let problem: unknown;
    try {
      new WasmInstance(2 ** 34);
    } catch (error) {
      problem = error instanceof WalkError ? error.problem.code : error;
    }
    expect(problem).toBe('no-memory');
  });
});
