import { gzipSync } from 'node:zlib';

import { describe, expect, it } from '@jest/globals';
import { Random, testRuns, testSeed } from '@tandem/testing';

import { BOMBS } from './bombs.ts';
import { Door, JSON_TYPE, toProtobuf } from './door.ts';
import { randomRequest } from './random-requests.ts';
import { linesOfRecords } from './stored.ts';

function damaged(random: Random, body: Uint8Array): Uint8Array {
  const bytes = Buffer.from(body);
  const place = (): number => random.between(0, bytes.length - 1);
  for (let left = random.between(1, 3); left > 0; left--) {
    if (random.chance(0.8)) bytes[place()] = random.pick([0, 1, 0x7f, 0x80, 0xff, random.between(0, 255)]);
    else bytes.copy(bytes, place(), place(), place());
  }
  return random.chance(0.1) ? bytes.subarray(0, place()) : bytes;
}

const ODD_VALUES = [
  null,
  true,
  -1,
  0.5,
  1e300,
  2 ** 31,
  '',
  'x',
  '18446744073709551615',
  '\ud800',
  [],
  [null],
  [[]],
  {},
];

function withOddValues(random: Random, request: object): string {
  return JSON.stringify(request, (key, value: unknown) =>
    key !== '' && random.chance(0.003) ? random.pick(ODD_VALUES.map((odd) => ({ odd }))).odd : value,
  );
}

describe('damaged requests', () => {
  it.each<[string, (random: Random, request: object) => Uint8Array | string]>([
    ['protobuf', (random, request) => damaged(random, toProtobuf(request))],
    ['JSON', withOddValues],
  ])('in %s are refused as unreadable, or make valid records', async (_, damage) => {
    const random = new Random(testSeed());
    const doors = [
      new Door(),
      new Door({ otlp: { translation_strategy: 'NoTranslation', convert_histograms_to_nhcb: true } }),
    ];
    const outcomes = new Set<string>();
    for (let run = 0; run < testRuns(100); run++) {
      const door = random.pick(doors);
      const { status, body } = await door.post(damage(random, randomRequest(random, 'fuzz')));
      const lines = linesOfRecords(door.records.splice(0));
      const isClean = lines.length === 0 && Buffer.from(body ?? '').includes('cannot decode the request');
      outcomes.add(status === 200 || isClean ? String(status) : `${status} ${Buffer.from(body ?? '').toString()}`);
    }
    expect([...outcomes].sort()).toEqual(['200', '400']);
  });
});

describe('a body', () => {
  it.each(BOMBS)('with $name is refused', async ({ make, isJson, status, says }) => {
    const door = new Door({ max_samples: 1000, max_decoded_size: '4MiB' });
    const headers = { ...(isJson === true ? JSON_TYPE : {}), 'content-encoding': 'gzip' };
    const response = await door.post(gzipSync(make(4_000_000), { level: 1 }), headers);
    expect([response.status, Buffer.from(response.body ?? '').toString()]).toEqual([
      status,
      expect.stringMatching(says),
    ]);
    expect(door.records).toEqual([]);
  });
});
