import {
  type Claim,
  type JoinRequest,
  type Log,
  LogError,
  type LogRecord,
  type Membership,
  type OutgoingRecord,
  type Position,
  type ReadRequest,
  type RecordBatch,
} from '@tandem/log';

/** The outcome of an instance's step on the log. With `dies-after`, it crashes after the commit takes effect. */
export type StepOutcome = 'lives' | 'dies' | 'dies-after';

/** A record with an append time chosen by the test. */
export interface TestRecord extends Omit<LogRecord, 'offset'> {
  /** The real time of the append, if the log's clock may be wrong. */
  readonly trueMs?: number;
}

interface StoredPartition {
  readonly records: (LogRecord & TestRecord)[];
  start: number;
  position: number;
  holder: object | undefined;
}

/** The records, committed positions and partition owners that all simulated clients share. */
export class SimulatedStorage {
  readonly partitions: number;
  /** If the test keeps this up to date, it is the time of all that dedup writes. */
  clock: Pick<TestRecord, 'timestampMs' | 'trueMs'> | undefined;
  readonly #topics = new Map<string, StoredPartition[]>();
  #waiting: (() => void)[] = [];

  constructor(partitions = 1) {
    this.partitions = partitions;
  }

  /** Returns all records of a partition. Transactions leave gaps in the offsets, as in Kafka. */
  records(topic: string, partition = 0): LogRecord[] {
    return this.#partition(topic, partition).records;
  }

  #partition(topic: string, partition: number): StoredPartition {
    let partitions = this.#topics.get(topic);
    if (partitions === undefined) this.#topics.set(topic, (partitions = []));
    return (partitions[partition] ??= { records: [], start: 0, position: 0, holder: undefined });
  }

  /** The newest append time across all partitions. */
  get newestMs(): number {
    const partitions = [...this.#topics.values()].flat();
    return Math.max(0, ...partitions.map(({ records }) => records.at(-1)?.timestampMs ?? 0));
  }

  end(topic: string, partition: number): number {
    const last = this.records(topic, partition).at(-1);
    return last === undefined ? 0 : last.offset + 1;
  }

  append(topic: string, partition: number, records: readonly TestRecord[], hole = 0): void {
    const target = this.#partition(topic, partition).records;
    let offset = this.end(topic, partition) + hole;
    for (const { key, value, headers, timestampMs, trueMs } of records) {
      target.push({ offset: offset++, key, value, headers, timestampMs, ...(trueMs !== undefined && { trueMs }) });
    }
    this.wake();
  }

  /** Removes the oldest records, as retention does. */
  retain(topic: string, partition: number, fromOffset: number): void {
    const records = this.records(topic, partition);
    records.splice(0, records.filter(({ offset }) => offset < fromOffset).length);
    this.#partition(topic, partition).start = fromOffset;
  }

  /** Returns the first retained offset. */
  start(topic: string, partition: number): number {
    return this.#partition(topic, partition).start;
  }

  position(topic: string, partition: number): number {
    return this.#partition(topic, partition).position;
  }

  /** Returns whether all partitions of a topic are fully committed. */
  drained(topic: string): boolean {
    for (let partition = 0; partition < this.partitions; partition++) {
      if (this.position(topic, partition) < this.end(topic, partition)) return false;
    }
    return true;
  }

  hold(topic: string, partition: number): object {
    const token = {};
    this.#partition(topic, partition).holder = token;
    return token;
  }

  commit({ topic: from, partition, token }: Ownership, next: number, outputs: readonly OutgoingRecord[]): void {
    const held = this.#partition(from, partition);
    if (held.holder !== token) throw new LogError('fenced', 'cannot commit: fenced');
    held.position = next;
    const input = held.records;
    // Outputs take the append time of their input, as if processing were instant. Each transaction skips an offset.
    outputs.forEach(({ topic, partition: target, key, value, headers = {} }, i) => {
      const source =
        recordAt(input, Number(headers['source-offset'])) ??
        (topic === 'samples' ? input.findLast(({ offset }) => offset < next) : undefined);
      const beforeMs = this.records(topic, target).at(-1)?.timestampMs ?? 0;
      const timestampMs = Math.max(beforeMs, source?.timestampMs ?? 0);
      const record = { key, value: value === null ? null : new Uint8Array(value), headers, timestampMs, ...this.clock };
      this.append(topic, target, [record], i === 0 ? 1 : 0);
    });
    this.wake();
  }

  /** Resolves at the next change, or when the signal is aborted. */
  changed(signal?: AbortSignal): Promise<void> {
    if (signal?.aborted === true) return Promise.resolve();
    return new Promise((resolve) => {
      const done = (): void => {
        signal?.removeEventListener('abort', done);
        resolve();
      };
      this.#waiting.push(done);
      signal?.addEventListener('abort', done);
    });
  }

  wake(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }
}

interface Ownership {
  readonly topic: string;
  readonly partition: number;
  readonly token: object;
}

export interface ClientOptions {
  /** Returns the size of the nth batch. */
  readonly batchRecords?: (n: number) => number;
  /** Returns the outcome of the nth step, which is a batch read, a commit or an append. */
  readonly stepOutcome?: (n: number) => StepOutcome;
}

/** One instance's log client. It can crash at any step, after which its calls have no effect. */
export class SimulatedLog implements Log {
  readonly #storage: SimulatedStorage;
  readonly #options: ClientOptions;
  readonly #dead = new AbortController();
  readonly errors: unknown[] = [];
  #steps = 0;
  #batches = 0;
  commits = 0;
  /** The number of upcoming `partitions` calls that fail. */
  outage = 0;

  constructor(storage: SimulatedStorage, options: ClientOptions = {}) {
    this.#storage = storage;
    this.#options = options;
  }

  get dead(): boolean {
    return this.#dead.signal.aborted;
  }

  kill(): void {
    this.#dead.abort();
    this.#storage.wake();
  }

  #step(): StepOutcome {
    const stepOutcome = this.#options.stepOutcome?.(this.#steps++) ?? 'lives';
    if (stepOutcome === 'dies') this.kill();
    if (this.dead) throw new LogError('unavailable', 'cannot reach the log: dead');
    return stepOutcome;
  }

  async *read(request: ReadRequest): AsyncIterable<RecordBatch> {
    const { from, until, signal } = request;
    let next = from;
    while (signal?.aborted !== true && !this.dead && (until === undefined || next < until)) {
      await Promise.resolve();
      const batch = this.#batch(request, next);
      if (batch.records.length > 0) {
        // Only live reads count as steps, because bounded reads depend on where earlier instances crashed.
        if (until === undefined) this.#step();
        next = batch.nextOffset;
        yield batch;
      } else if (until === undefined) {
        await this.#storage.changed(signal);
      } else {
        return;
      }
    }
  }

  #batch({ topic, partition, until = Infinity }: ReadRequest, from: number): RecordBatch {
    const limit = Math.max(1, this.#options.batchRecords?.(this.#batches++) ?? 100);
    const all = this.#storage.records(topic, partition);
    const first = indexFrom(all, from);
    const records = all.slice(first, Math.min(first + limit, indexFrom(all, until)));
    const nextOffset = (records.at(-1)?.offset ?? from) + 1;
    const lost = from < this.#storage.start(topic, partition) ? { lostFrom: from } : {};
    return { topic, partition, records, nextOffset, end: this.#storage.end(topic, partition), ...lost };
  }

  bounds(topic: string, partition: number): Promise<{ start: number; end: number }> {
    const end = this.#storage.end(topic, partition);
    return Promise.resolve({ start: this.#storage.records(topic, partition)[0]?.offset ?? end, end });
  }

  offsetAt(topic: string, partition: number, timeMs: number): Promise<number> {
    const found = this.#storage.records(topic, partition).find(({ timestampMs }) => timestampMs >= timeMs);
    return Promise.resolve(found?.offset ?? this.#storage.end(topic, partition));
  }

  partitions(): Promise<number> {
    if (this.outage > 0) {
      this.outage--;
      return Promise.reject(new LogError('unavailable', 'cannot reach the log'));
    }
    return Promise.resolve(this.#storage.partitions);
  }

  join({ topics, onClaim, onError }: JoinRequest): Promise<Membership> {
    const left = new AbortController();
    const signal = AbortSignal.any([left.signal, this.#dead.signal]);
    const partitions = Array.from({ length: this.#storage.partitions }, (_, partition) => partition);
    const held = partitions.map(async (partition) => {
      while (!signal.aborted) {
        const failed = new AbortController();
        try {
          await onClaim(this.claim(topics[0] ?? '', partition, AbortSignal.any([signal, failed.signal])));
        } catch (error) {
          this.errors.push(error);
          onError?.(error);
        }
        failed.abort();
      }
    });
    return Promise.resolve({
      assignment: () => [],
      leave: async () => {
        left.abort();
        this.#storage.wake();
        await Promise.all(held);
      },
    });
  }

  /** Takes a partition, and fences its previous owner. */
  claim(topic: string, partition: number, signal: AbortSignal): Claim {
    const token = this.#storage.hold(topic, partition);
    return {
      topic,
      partition,
      position: this.#storage.position(topic, partition),
      signal,
      commit: async (next, outputs = []) => {
        await Promise.resolve();
        const stepOutcome = this.#step();
        this.#storage.commit({ topic, partition, token }, next, outputs);
        this.commits++;
        if (stepOutcome !== 'dies-after') return;
        this.kill();
        throw new LogError('unavailable', 'cannot reach the log: dead');
      },
    };
  }

  committedProgress(): Promise<undefined> {
    return this.committed();
  }

  committed(): Promise<undefined> {
    return Promise.reject(new Error('not simulated'));
  }
  /** Appends records at the newest append time in the storage. */
  append(records: readonly OutgoingRecord[]): Promise<readonly Position[]> {
    this.#step();
    const positions = records.map(({ topic, partition, key, value, headers = {} }) => {
      const { clock = { timestampMs: this.#storage.newestMs } } = this.#storage;
      this.#storage.append(topic, partition, [{ key, value, headers, ...clock }]);
      return { topic, partition, offset: this.#storage.end(topic, partition) - 1 };
    });
    return Promise.resolve(positions);
  }
  createTopics(): Promise<never> {
    return Promise.reject(new Error('not simulated'));
  }
  checkTopics(): Promise<never> {
    return Promise.reject(new Error('not simulated'));
  }
  seal(): Promise<never> {
    return Promise.reject(new Error('not simulated'));
  }
  isSealed(): Promise<boolean> {
    return Promise.resolve(false);
  }
  ping(): Promise<void> {
    return Promise.resolve();
  }
  close(): Promise<void> {
    return Promise.resolve();
  }
}

/** Returns the index of the first record at or after an offset. */
function indexFrom(records: readonly LogRecord[], offset: number): number {
  let low = 0;
  let high = records.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((records[middle]?.offset ?? Infinity) < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

function recordAt(records: readonly LogRecord[], offset: number): LogRecord | undefined {
  const record = records[indexFrom(records, offset)];
  return record?.offset === offset ? record : undefined;
}
