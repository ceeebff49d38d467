import { expect, test } from '@jest/globals';
import type { RecordHeaders } from '@tandem/log';
import { decodePartials } from '@tandem/rollup/stored';
import { levelAt } from '@tandem/rules/lanes';

import { oldPartsRecord } from '../../../src/format-8/rollup/old-records.ts';
import { partialsStep } from '../../../src/format-8/rollup/partials.ts';
import { commitAll } from '../../../src/step/commit.ts';
import { type OldLog, oldLog } from '../../support/old-log.ts';
import { runInterrupted } from './interrupted.ts';

const GROUP = 'tandem.rollup-merge';
/** The tenant `t` has one partial of leaf 3, with the label `a="b"` and the number 2. */
const TENANTS = Buffer.from('020274020602040261026200020000000000000040000000000000', 'hex');

type OldStep = readonly [timeMs: number, isOpen: boolean, headers?: RecordHeaders];

/** Returns a log whose merge stage has yet to read some records. */
async function logWith(steps: readonly OldStep[]): Promise<OldLog> {
  const old = await oldLog();
  const topic = old.topic('partials');
  const consumed: OldStep = [1, false];
  await old.log.append(
    [consumed, ...steps].map(([timeMs, isOpen, headers = {}]) => {
      const head = oldPartsRecord.encode({ group: 'f;g;1', source: 1, timeMs, isOpen }).value;
      return { topic, partition: 0, key: Buffer.from('f;g;1'), value: Buffer.concat([head, TENANTS]), headers };
    }),
  );
  await commitAll(old, GROUP, [{ topic, partition: 0, position: 1, progress: '0,1800000,7200000' }]);
  return old;
}

async function unread(old: OldLog): Promise<readonly ReturnType<typeof decodePartials>[]> {
  const position = await old.log.committed(GROUP, old.topic('partials'), 0);
  return (await old.records('partials')).slice(position).map(decodePartials);
}

test('the merge stage goes on with the same steps, and keeps its progress', async () => {
  const lanes = '{"names":["t"],"sets":[[0]],"groups":{"":[60,[[30,0]]],"since":[30,[]]},"missing":[["t\\neu",7]]}';
  const lost = '[{"fromMs":1,"lastMs":2,"toMs":3},{"fromMs":59,"lastMs":60,"toMs":60,"isShortage":true}]';
  const old = await logWith([
    [30, false],
    [60, true, { piece: '0' }],
    [60, true, { piece: '1', lanes, lost, waits: '{"":[["t","backlog","eu"]]}', 'due-ts': '62' }],
    [60, false, { piece: '+0' }],
  ]);
  await old.migrate(partialsStep);
  const tenants = new Map([
    ['t', new Map([[3, [{ labels: [{ name: 'a', value: 'b' }], partial: { numbers: [2] } }]]])],
  ]);
  const behind = { atMs: 60, behind: new Map([['t', 30]]) };
  expect(await unread(old)).toMatchObject([
    { group: 'f;g;1', partials: { source: 1, timeMs: 30, tenants, position: levelAt(30), isContinuation: false } },
    { partials: { isFirst: true, position: undefined } },
    {
      partials: { isFirst: false, position: behind, since: levelAt(30), missing: new Map([['t\neu', 7]]), dueAtMs: 62 },
      waits: [{ lane: 't', reason: 'backlog', cluster: 'eu' }],
      lost: [{ fromMs: 1, lastMs: 2, toMs: 3 }],
    },
    { partials: { isFirst: true, isContinuation: true, position: levelAt(60) } },
  ]);
  expect(await old.log.committedProgress(GROUP, old.topic('partials'), 0)).toMatchObject({
    progress: '0,1800000,7200000',
  });
});

test.each([0, 1, 2, 3])('each step is read once after a run that was killed at %d records', async (records) => {
  const old = await logWith([30, 60, 90].map((timeMs) => [timeMs, false]));
  await runInterrupted(partialsStep, old, records);
  await old.migrate(partialsStep);
  await old.migrate(partialsStep);
  expect((await unread(old)).map((read) => read.ok && read.partials.timeMs)).toEqual([30, 60, 90]);
});

test('a damaged record is left out, and reported', async () => {
  const old = await logWith([[30, false]]);
  await old.log.append([{ topic: old.topic('partials'), partition: 0, key: null, value: Buffer.from('x') }]);
  await old.migrate(partialsStep);
  expect(await unread(old)).toHaveLength(1);
  expect(old.reports).toContain('left out 1 damaged records of partition 0');
});
