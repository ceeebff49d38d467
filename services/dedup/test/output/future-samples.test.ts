import { describe, expect, test } from '@jest/globals';
import { HEADER, readHeader } from '@tandem/records';

import {
  bodiesOf,
  createInstance,
  recordOf,
  runToEnd,
  samplesOf,
  SETTINGS,
  type TestRequest,
  TOPICS,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

const HOUR = 3600;

function onTime(at: number, replica: string): TestRecord {
  return recordOf({ at, replica, samples: [['x', at]] });
}

/** Returns the record that ingest writes for a sample of x that is an hour ahead. */
function future(at: number, sender: Pick<TestRequest, 'replica'>): TestRecord {
  const record = recordOf({ at, ...sender, samples: [['x', at + HOUR]] });
  const { [HEADER.minTimestampMs]: _oldest, [HEADER.maxTimestampMs]: _newest, ...headers } = record.headers;
  return { ...record, headers: { ...headers, future: 'true' } };
}

async function run(sent: readonly TestRecord[], storage = new SimulatedStorage()): Promise<SimulatedStorage> {
  storage.append(TOPICS.samples, 0, sent);
  const log = new SimulatedLog(storage);
  await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings: SETTINGS }), log);
  return storage;
}

/** Returns one line per output record. A tilde marks those that forward sends apart. */
function outputOf(storage: SimulatedStorage): readonly string[] {
  return bodiesOf(storage).map(
    (record) => (HEADER.outOfOrder in record.headers ? '~' : '') + samplesOf(record).join(' '),
  );
}

describe('future samples', () => {
  test('pass once for a pair, from the elected replica', async () => {
    const sent = [onTime(0, 'a'), onTime(1, 'b'), future(2, { replica: 'b' }), future(3, { replica: 'a' })];
    expect(outputOf(await run(sent))).toEqual(['x@0', '~x@3603']);
  });

  test('pass from a sender without a replica', async () => {
    const sent = [future(0, {}), recordOf({ at: 15, samples: [['x', 15]] })];
    expect(outputOf(await run(sent))).toEqual(['~x@3600', 'x@15']);
  });

  test('do not make the following samples late, also after a restart', async () => {
    const storage = await run([onTime(0, 'a'), future(1, { replica: 'a' }), onTime(15, 'a')]);
    await run([onTime(30, 'a')], storage);
    expect(outputOf(storage)).toEqual(['x@0', '~x@3601', 'x@15', 'x@30']);
    const highs = bodiesOf(storage).map(({ headers }) => readHeader(headers, 'highTimestampMs'));
    expect(highs.at(-1)).toBe(readHeader(bodiesOf(storage)[2]?.headers ?? {}, 'maxTimestampMs'));
  });

  test('of a pair that has no others come from one replica, and from the other once that is silent', async () => {
    const both = [0, 15].flatMap((at) => [future(at, { replica: 'a' }), future(at + 1, { replica: 'b' })]);
    const alone = [31, 46, 61].map((at) => future(at, { replica: 'b' }));
    const storage = await run([...both, ...alone, future(62, { replica: 'a' })]);
    expect(outputOf(storage)).toEqual(['~x@3600', '~x@3615', '~x@3646', '~x@3661']);
  });

  test('stay with the elected replica when both clocks leap ahead', async () => {
    const ahead = [15, 30, 45, 60].flatMap((at) => [future(at, { replica: 'b' }), future(at + 1, { replica: 'a' })]);
    const storage = await run([onTime(0, 'a'), onTime(1, 'b'), ...ahead]);
    expect(outputOf(storage)).toEqual(['x@0', '~x@3616', '~x@3631', '~x@3646', '~x@3661']);
  });

  test('do not keep a replica elected whose standby has the right time', async () => {
    const times = [15, 30, 45, 60, 75, 90];
    const mixed = times.flatMap((at) => [future(at, { replica: 'a' }), onTime(at + 1, 'b')]);
    const output = outputOf(await run([onTime(0, 'a'), onTime(1, 'b'), ...mixed]));
    expect(output).toEqual(expect.arrayContaining(['x@31', 'x@46', 'x@61', 'x@76', 'x@91']));
    expect(output).not.toContain('~x@3690');
  });
});
