import { setImmediate as nextTurn } from 'node:timers/promises';

import { afterEach, beforeEach, jest } from '@jest/globals';
import type { Claim, JoinRequest, LogRecord, OutgoingRecord, ReadRequest, RecordBatch } from '@tandem/log';
import { encodeDedupedHeaders, HEADER, type Reject, rejectRecord } from '@tandem/records';
import { compress, encode, type Protocol } from '@tandem/remote-write';
import { quietSupervisor } from '@tandem/runtime/lifecycle';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import { forwardSection } from '../../src/config/index.ts';
import { targetSettings } from '../../src/config/target.ts';
import { FORWARD_METRICS } from '../../src/metrics.ts';
import type { Selection } from '../../src/partition-forwarder.ts';
import { Wakeup } from '../../src/queue/wakeup.ts';
import { TargetForwarder } from '../../src/target-forwarder.ts';
import { type Sample, samplesIn, Store } from './store.ts';

export const V2 = { protobuf_message: 'io.prometheus.write.v2.Request' };
export const SOURCE = { topic: 'deduped', partition: 0 };

export function useFakeClock(): void {
  beforeEach(async () => {
    // An earlier test on the real clock may have used up this turn of the event loop.
    await nextTurn();
    jest.useFakeTimers({ doNotFake: ['nextTick'] });
  });
  afterEach(() => {
    jest.useRealTimers();
  });
}

export function pass(ms: number): Promise<void> {
  return jest.advanceTimersByTimeAsync(ms);
}

/** Returns one sample for each of `count` series. */
export function scrape(count: number, time: number, prefix = 'm'): Sample[] {
  return Array.from({ length: count }, (_, index) => [`${prefix}${index}`, time]);
}

export function sorted(samples: readonly Sample[]): string[] {
  return samples.map(String).sort();
}

export function samplesOfReject({ headers, value }: Reject): Sample[] {
  return samplesIn(headers['protocol'] === '1.0' ? 'v1' : 'v2', value ?? new Uint8Array());
}

/** Forwards one in-memory partition to a {@link Store}. */
export class Rig {
  readonly store = new Store();
  readonly records: LogRecord[] = [];
  /** The position of every commit. */
  readonly commits: number[] = [];
  readonly rejects: Reject[] = [];
  readonly logged: Record<string, unknown>[] = [];
  readonly metrics = createMetrics({ version: 'test', processMetrics: false });
  readonly forwarder: TargetForwarder;
  /** The topic whose partition the next start claims. */
  topic = SOURCE.topic;
  progress: string | undefined;
  /** The most records that were read but not committed. */
  maxUncommitted = 0;
  /** Retention has removed the records before this offset. */
  startOffset = 0;
  /** Whether the event loop always has work. */
  isBusy = false;
  boundsRequests = 0;
  joined: JoinRequest | undefined;
  beforeCommit: () => Promise<void> = () => Promise.resolve();
  readonly #readers = new Set<Wakeup>();
  #claim = new AbortController();
  #committing: AbortSignal | undefined;

  /** `config` has the keys of a target in the configuration file. */
  constructor(config: object = {}) {
    const url = 'http://127.0.0.1/';
    const place = 'kafka' in config ? {} : { url };
    const { targets } = forwardSection.parse({ targets: [{ name: 'vm', ...place, ...config }] });
    const [target] = targets.map(targetSettings);
    if (target === undefined) throw new Error('the rig has no target');
    const log = (fields: object, message: string): void => void this.logged.push({ ...fields, message });
    const unused = (): Promise<never> => Promise.reject(new Error('the rig has no groups'));
    this.forwarder = new TargetForwarder({
      target,
      id: target.name,
      sender: this.store,
      supervisor: quietSupervisor(),
      log: {
        read: (request) => this.#read(request),
        bounds: () => {
          this.boundsRequests++;
          return Promise.resolve({ start: this.startOffset, end: this.records.length });
        },
        join: (request) => {
          this.joined = request;
          return Promise.resolve({ assignment: () => [], leave: () => Promise.resolve() });
        },
        committed: unused,
        committedProgress: unused,
        offsetAt: unused,
        partitions: unused,
        layoutStarts: unused,
      },
      groupPrefix: '',
      settings: {
        targets: [],
        topics: { sources: [SOURCE.topic], rollups: 'rollups', rejects: 'rejects' },
        defaultTenant: 't',
        commitIntervalMs: 1000,
        retention: { timeMs: 3_600_000, bytes: undefined },
        maxRecordBytes: 1 << 20,
        maxDecodedBytes: 1 << 20,
      },
      metrics: this.metrics.instruments(FORWARD_METRICS),
      logger: { ...NO_LOGGER, info: log, warn: log, error: log },
      now: () => Date.now(),
      busyMs: () => (this.isBusy ? Date.now() : 0),
    });
  }

  get position(): number {
    return this.commits.at(-1) ?? 0;
  }

  append(samples: readonly Sample[], protocol: Protocol = 'v1', overrides: Partial<LogRecord> = {}): LogRecord {
    const offset = this.records.length;
    const times = samples.map(([, time]) => time);
    const series = samples.map(([value, timestampMs]) => ({
      labels: [{ name: '__name__', value }],
      samples: [{ value: 1, timestampMs }],
    }));
    const headers = encodeDedupedHeaders({
      tenant: 't',
      protocol: protocol === 'v1' ? '1.0' : '2.0',
      samples: samples.length,
      span: { minTimestampMs: Math.min(...times), maxTimestampMs: Math.max(...times) },
      receivedAtMs: Date.now(),
      sourcePartition: 0,
      sourceOffset: offset,
    });
    const value = compress(encode(protocol, series));
    const record = { offset, timestampMs: Date.now(), key: null, value, headers, ...overrides };
    this.records.push(record);
    for (const { wake } of this.#readers) wake();
    return record;
  }

  appendFor(tenant: string, samples: readonly Sample[], protocol: Protocol = 'v1'): void {
    const record = this.append(samples, protocol);
    this.records[record.offset] = { ...record, headers: { ...record.headers, [HEADER.tenant]: tenant } };
  }

  /** Claims the partition at the committed position. */
  start(selection: Selection = {}): Promise<void> {
    this.#claim = new AbortController();
    const { signal } = this.#claim;
    const commit: Claim['commit'] = async (next, outputs = [], progress) => {
      if (this.#committing === signal) throw new Error('a claim allows one commit at a time');
      this.#committing = signal;
      await this.beforeCommit();
      this.#committing = undefined;
      if (signal.aborted) return;
      this.commits.push(next);
      this.progress = progress;
      this.rejects.push(...outputs.map((output) => this.#withValue(decodeReject(output))));
    };
    const { topic, position, progress } = this;
    return this.forwarder.forwardClaim({ ...SOURCE, topic, position, progress, signal, commit }, selection);
  }

  /** Cuts off all requests and commits. */
  crash(): void {
    this.#claim.abort();
  }

  /** Crashes, and returns another process with the same log. It has a store of its own. */
  restart(config: object = {}): Rig {
    this.crash();
    const next = new Rig(config);
    next.records.push(...this.records);
    next.commits.push(...this.commits);
    next.rejects.push(...this.rejects);
    next.progress = this.progress;
    return next;
  }

  /** Forwards everything that has been appended. */
  async drain(selection: Selection = {}): Promise<void> {
    await Promise.all([this.start({ until: this.records.length, ...selection }), jest.runAllTimersAsync()]);
  }

  /** Follows a reference to its record, as `tandem rejects` does. */
  #withValue(reject: Reject): Reject {
    const { value = null } = this.records[reject.sourceOffset] ?? {};
    return reject.valueOmitted && value !== null ? { ...reject, value: Buffer.from(value) } : reject;
  }

  async *#read({ from, until = Infinity, withMoved, signal }: ReadRequest): AsyncGenerator<RecordBatch> {
    if (withMoved !== true) throw new Error('undelivered records must be read even if their keys were moved');
    const appended = new Wakeup();
    this.#readers.add(appended);
    signal?.addEventListener('abort', appended.wake);
    for (let offset = from; offset < until && signal?.aborted !== true;) {
      const start = Math.max(offset, this.startOffset);
      const records = this.records.slice(start, Math.min(until, start + 4));
      const lost = start > offset ? { lostFrom: offset } : {};
      offset = start + records.length;
      this.maxUncommitted = Math.max(this.maxUncommitted, offset - this.position);
      if (records.length === 0) await appended.sleep();
      else yield { ...SOURCE, records, nextOffset: offset, end: this.records.length, ...lost };
    }
  }
}

function decodeReject({ value, headers = {} }: OutgoingRecord): Reject {
  const decoded = rejectRecord.decode({ value, headers });
  if (!decoded.ok) throw new Error('cannot decode a reject');
  return decoded.value;
}
