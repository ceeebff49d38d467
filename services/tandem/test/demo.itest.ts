import { afterEach, expect, jest, test } from '@jest/globals';
import { accountOf } from '@tandem/demo/tour/accounts';
import { buildStage, type Stage } from '@tandem/demo/tour/stage';
import { Tour } from '@tandem/demo/tour/tour';
import { checkResults } from '@tandem/demo/tour/verdict';
import { RemoteWriteClient } from '@tandem/remote-write/client';
import { delay } from '@tandem/testing';

import { startPipeline } from '../src/commands/demo-pipeline.ts';

/** The timeout is so long that a slow replica is not taken for a dead one. */
const PACE = { failoverTimeoutMs: 6000, lookMs: 0, restMs: 0 };

let stage: Stage | undefined;
afterEach(async () => {
  await stage?.close();
  jest.restoreAllMocks();
});

/** Delays the first write by 5 s, and the same replica's further writes by a scrape interval each. */
function slowDownFirstReplica(): void {
  const send = Reflect.get(RemoteWriteClient.prototype, 'send');
  const slow = new Set<RemoteWriteClient>();
  jest.spyOn(RemoteWriteClient.prototype, 'send').mockImplementation(async function (this: RemoteWriteClient, request) {
    const isFirst = slow.size === 0;
    if (isFirst) slow.add(this);
    if (slow.has(this)) await delay(isFirst ? 5000 : 1000);
    return send.call(this, request);
  });
}

test('the demo kills a replica that has fallen behind only after both have sent the same seconds', async () => {
  jest.spyOn(console, 'log').mockReturnValue();
  slowDownFirstReplica();
  const errors: unknown[] = [];
  stage = await buildStage({ version: 'test', startPipeline }, PACE.failoverTimeoutMs, (error) => errors.push(error));
  const tour = new Tour(stage, PACE);
  await tour.run(new AbortController().signal);
  await tour.finish();

  const { lines } = await checkResults(stage, tour.failovers);
  expect(lines.filter((line) => line.startsWith('NO'))).toEqual([]);
  expect(accountOf(stage.balance.of('b'), await stage.ledger()).dropped.get('standby')).toBeGreaterThan(0);
  expect(errors).toEqual([]);
});
