import { redisCommand, type RedisServer, redisServer, startRedisServer } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { describeLeaseContract } from '../contract/lease-contract.ts';
import { opener, serverTimeMs, TIMEOUT_MS } from './harness.ts';

const describeWith = await requires(redisServer);

const suites = (
  fault: string,
  outage: (server: () => RedisServer) => { begin: () => Promise<void>; end: () => Promise<void> },
  outageLosesData: boolean,
) => {
  let started: RedisServer | undefined;
  const server = (): RedisServer => {
    if (started === undefined) throw new Error('not started');
    return started;
  };
  describeLeaseContract(`the Redis lease store, with its server ${fault},`, {
    start: async () => {
      started = await startRedisServer({ name: 'redis' });
    },
    open: opener(() => ({ url: `redis://127.0.0.1:${server().port}`, timeoutMs: TIMEOUT_MS })),
    now: () => serverTimeMs(server().address),
    outage: outage(server),
    outageLosesData,
    answersWithinMs: TIMEOUT_MS + 500,
    flush: async () => {
      await redisCommand(server().address, 'FLUSHALL');
    },
    close: async () => started?.close(),
  });
};

describeWith('a Redis server', () => {
  suites('killed and restarted', (server) => ({ begin: () => server().kill(), end: () => server().start() }), true);
  suites('paused and resumed', (server) => ({ begin: () => server().pause(), end: () => server().resume() }), false);
});
