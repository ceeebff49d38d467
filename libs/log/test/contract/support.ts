import { randomUUID } from 'node:crypto';

import { expect } from '@jest/globals';

import { LogError, type LogErrorReason } from '../../src/log-error.ts';
import type { Claim, JoinRequest, Log, Membership, ReadRequest } from '../../src/log.ts';
import type { LogRecord, OutgoingRecord, RecordBatch } from '../../src/record.ts';
import type { TopicSettings } from '../../src/topics.ts';
import type { LogCapability, LogHarness } from './harness.ts';

/** Re-exported for the cases, which run inside the single `test` in log-contract.ts. */
export { expect };

const POLL_MS = 5;

/** Polls until the condition holds, and rejects on timeout. */
export async function eventually(
  what: string,
  timeoutMs: number,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(`timed out after ${timeoutMs} ms waiting for ${what}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

export function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

export function text(data: Uint8Array | null): string | null {
  return data === null ? null : new TextDecoder().decode(data);
}

export function record(topic: string, partition: number, value: string, key?: string): OutgoingRecord {
  return { topic, partition, key: key === undefined ? null : bytes(key), value: bytes(value) };
}

/** Reads a partition up to its current end. */
export async function readBatches(
  log: Log,
  topic: string,
  partition: number,
  more: Partial<ReadRequest> = {},
): Promise<RecordBatch[]> {
  const { start, end } = await log.bounds(topic, partition);
  const batches: RecordBatch[] = [];
  for await (const batch of log.read({ topic, partition, from: start, until: end, ...more })) batches.push(batch);
  return batches;
}

export async function readAll(
  log: Log,
  topic: string,
  partition: number,
  more: Partial<ReadRequest> = {},
): Promise<LogRecord[]> {
  return (await readBatches(log, topic, partition, more)).flatMap((batch) => batch.records);
}

export async function readTexts(log: Log, topic: string, partition: number): Promise<(string | null)[]> {
  return (await readAll(log, topic, partition)).map((one) => text(one.value));
}

/** Expects a call to fail with a `LogError` that has one of the reasons, and returns the error. */
export async function expectLogError(call: Promise<unknown>, ...reasons: LogErrorReason[]): Promise<LogError> {
  const error: unknown = await call.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(LogError);
  if (!(error instanceof LogError)) throw new Error('unreachable');
  expect(reasons).toContain(error.reason);
  return error;
}

/** Resolves when the signal aborts. It serves as a handler that only holds its claim. */
export function untilAborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

/** A group member that records its claims and errors. */
export interface WatchedMember {
  readonly membership: Membership;
  readonly log: Log;
  /** Claims whose handler runs and whose signal is not aborted. */
  held(): readonly Claim[];
  /** Every claim that the member has received. */
  readonly claims: readonly Claim[];
  readonly errors: readonly unknown[];
}

/** Creates clients, topics and groups for tests, and closes the clients afterwards. */
export class LogFixture {
  readonly #harness: LogHarness;
  readonly #timeoutMs: number;
  readonly #run = randomUUID().slice(0, 8);
  readonly #open = new Set<Log>();
  #made = 0;

  constructor(harness: LogHarness, timeoutMs: number) {
    this.#harness = harness;
    this.#timeoutMs = timeoutMs;
  }

  /** Opens a client that is closed after the test. */
  async open(): Promise<Log> {
    const log = await this.#harness.open();
    this.#open.add(log);
    return log;
  }

  /** Closes everything opened since the last call. */
  async closeAll(): Promise<void> {
    const open = [...this.#open];
    this.#open.clear();
    await Promise.all(open.map((log) => log.close()));
  }

  /** Returns a unique name. */
  name(kind: string): string {
    this.#made += 1;
    return `contract-${this.#run}-${kind}-${this.#made}`;
  }

  /** Settings of a new topic: 2 partitions, policy `delete`, one day, records up to 2 MiB. */
  settings(more: Partial<TopicSettings> = {}): TopicSettings {
    const base = { name: this.name('topic'), partitions: 2, policy: 'delete', maxRecordBytes: 2 * 1_048_576 } as const;
    const retention = more.policy === 'compact' ? {} : { retentionMs: 86_400_000 };
    return { ...base, ...retention, ...this.#harness.topicSettings, ...more };
  }

  /** Creates a topic and returns its name. */
  async topic(log: Log, more: Partial<TopicSettings> = {}): Promise<string> {
    const settings = this.settings(more);
    await log.createTopics([settings]);
    return settings.name;
  }

  /** Advances the log's clock. */
  async tick(): Promise<void> {
    if (this.#harness.tick !== undefined) return this.#harness.tick();
    const before = Date.now();
    await eventually('the clock to move on', 1000, () => Date.now() >= before + 5);
  }

  /** Waits for a condition, at most as long as a test may take. */
  eventually(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    return eventually(what, this.#timeoutMs * 0.9, holds);
  }

  /** Joins a group. The default handler holds each claim until it is revoked. */
  async join(log: Log, request: Omit<JoinRequest, 'onClaim'> & Partial<JoinRequest>): Promise<WatchedMember> {
    const active = new Set<Claim>();
    const claims: Claim[] = [];
    const errors: unknown[] = [];
    const handler = request.onClaim ?? ((claim: Claim): Promise<void> => untilAborted(claim.signal));
    const membership = await log.join({
      ...request,
      onClaim: async (claim) => {
        active.add(claim);
        claims.push(claim);
        try {
          await handler(claim);
        } finally {
          active.delete(claim);
        }
      },
      onError: (error) => {
        errors.push(error);
        request.onError?.(error);
      },
    });
    return { membership, log, claims, errors, held: () => [...active].filter((claim) => !claim.signal.aborted) };
  }

  /** Waits until each partition has exactly one owner and each member holds at least `atLeast` partitions. */
  shared(members: readonly WatchedMember[], partitions: number, atLeast: number): Promise<void> {
    return this.eventually(`${partitions} partitions among ${members.length} members`, () => {
      const held = members.map((member) => member.held().map((claim) => claim.partition));
      const all = held.flat().sort((a, b) => a - b);
      const whole = all.length === partitions && all.every((partition, index) => partition === index);
      return whole && held.every((of) => of.length >= atLeast);
    });
  }
}

export interface LogSuite {
  readonly harness: LogHarness;
  readonly fixture: LogFixture;
  readonly timeoutMs: number;
}

/** Test cases by title. Each title continues the title of its group. */
export type LogCases = Readonly<Record<string, (suite: LogSuite) => Promise<void>>>;

export interface LogCaseGroup {
  readonly title: string;
  /** The group is omitted if the harness lacks this hook. */
  readonly needs?: LogCapability;
  readonly cases: LogCases;
}
