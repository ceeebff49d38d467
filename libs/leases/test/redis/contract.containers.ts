import { laneEngine, redisCommand, type RedisContainer, startRedisContainer } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { describeLeaseContract } from '../contract/lease-contract.ts';
import { opener, serverTimeMs, TIMEOUT_MS } from './harness.ts';

const describeWith = await requires(laneEngine);

describeWith('through testcontainers', () => {
  let server: RedisContainer;
  describeLeaseContract('the Redis lease store', {
    start: async () => {
      server = await startRedisContainer();
    },
    open: opener(() => ({ url: server.url, timeoutMs: TIMEOUT_MS })),
    now: () => serverTimeMs(server.address),
    outage: { begin: () => server.pause(), end: () => server.resume() },
    outageLosesData: false,
    answersWithinMs: TIMEOUT_MS + 500,
    flush: async () => {
      await redisCommand(server.address, 'FLUSHALL');
    },
    close: () => server.close(),
  });
});
