import { expect, test } from '@jest/globals';
import type { Instance } from '@tandem/admin/status/instances';
import { topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { COMMAND_KIND, encodeSamplesHeaders, HEADER } from '@tandem/records';

import { Reception } from '../../../src/process/pipeline/reception.ts';

const TOPICS = topicSettings({ prefix: '', partitions: 1 });
const ingest = (isSilent: boolean): Instance => ({ report: { services: ['ingest'] }, isSilent }) as unknown as Instance;

test('senders cannot deliver while samples is sealed, or while no ingest reports or writes', async () => {
  const log = new MemoryLog(new MemoryLogStorage());
  await log.createTopics(TOPICS);
  let nowMs = 0;
  let instances: readonly Instance[] = [];
  const reports = () => Promise.resolve({ instances, problem: null, recent: () => [] });
  const reception = new Reception({ log, topic: 'samples', instances: reports, now: () => nowMs });
  const isOpenWith = (...running: Instance[]): Promise<boolean> => {
    instances = running;
    nowMs += 40_000;
    return reception.isOpen();
  };
  expect([await isOpenWith(), await isOpenWith(ingest(true), ingest(false))]).toEqual([true, true]);
  await log.seal(TOPICS, true);
  expect(await isOpenWith(ingest(false))).toBe(false);
  await log.seal(TOPICS, false);
  expect([await isOpenWith(ingest(true)), await isOpenWith()]).toEqual([false, false]);
  const where = { topic: 'samples', partition: 0, key: null };
  const empty = { tenant: 't', protocol: '1.0', samples: 0, receivedAtMs: 0, downTargets: [] } as const;
  const tick = { ...where, value: Uint8Array.of(0), headers: encodeSamplesHeaders(empty) };
  await log.append([tick, { ...where, value: null, headers: { [HEADER.kind]: COMMAND_KIND } }]);
  expect(await isOpenWith()).toBe(false);
  const span = { minTimestampMs: 0, maxTimestampMs: 0 };
  await log.append([
    tick,
    { ...where, value: null, headers: encodeSamplesHeaders({ ...empty, samples: 1, span }) },
    tick,
  ]);
  expect([await isOpenWith(), await isOpenWith(), await isOpenWith()]).toEqual([true, true, false]);
});
