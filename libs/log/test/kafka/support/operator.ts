import { once } from 'node:events';
import { connect } from 'node:net';

import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { type Kafka, until } from '@tandem/testing';

import { parseAddress } from '../../../src/kafka/cluster/brokers.ts';
import { int16, int32, text } from '../../../src/kafka/wire/primitives.ts';
import type { Claim, JoinRequest, Log } from '../../../src/log.ts';

const INCREMENTAL_ALTER_CONFIGS = 44;
const ALTER_CLIENT_QUOTAS = 49;
const ONE = int32(1);
const ZERO = Buffer.from([0]);

/** Sends version 0 of a request that changes one thing. kafkajs has neither. */
async function change({ brokers }: Pick<Kafka, 'brokers'>, apiKey: number, ...body: readonly Buffer[]): Promise<void> {
  const request = Buffer.concat([int16(apiKey), int16(0), ONE, text('operator'), ...body, ZERO]);
  const socket = connect(parseAddress(brokers[0] ?? ''));
  socket.write(Buffer.concat([int32(request.length), request]));
  const [response] = (await once(socket, 'data').finally(() => socket.destroy())) as [Buffer];
  const errorCode = response.readInt16BE(16);
  if (errorCode !== 0) throw new Error(`the broker has answered with error ${errorCode}`);
}

export function setTopicConfig(
  kafka: Pick<Kafka, 'brokers'>,
  topic: string,
  key: string,
  value: string,
): Promise<void> {
  return change(
    kafka,
    INCREMENTAL_ALTER_CONFIGS,
    ONE,
    Buffer.from([2]),
    text(topic),
    ONE,
    text(key),
    ZERO,
    text(value),
  );
}

export function setQuota(kafka: Pick<Kafka, 'brokers'>, clientId: string, key: string, value: number): Promise<void> {
  const rate = Buffer.alloc(8);
  rate.writeDoubleBE(value);
  return change(kafka, ALTER_CLIENT_QUOTAS, ONE, ONE, text('client-id'), text(clientId), ONE, text(key), rate, ZERO);
}

/** Returns a logger that adds its warnings to a list. */
export function warningsInto(messages: string[]): Logger {
  return { ...NO_LOGGER, warn: (_, message) => void messages.push(message) };
}

/** Joins a group, and holds the claim of partition 0 until it ends. */
export async function holdClaim(
  log: Log,
  request: Omit<JoinRequest, 'onClaim'>,
): Promise<{ claim: Claim; leave: () => Promise<void> }> {
  let claim: Claim | undefined;
  const membership = await log.join({
    ...request,
    onClaim: async (held) => {
      if (held.partition === 0) claim ??= held;
      if (!held.signal.aborted) await once(held.signal, 'abort');
    },
  });
  return { claim: await until(() => claim, { what: 'a claim' }), leave: () => membership.leave() };
}
