import { LogError } from '../../log-error.ts';
import type { TopicMismatch, TopicOutcome } from '../../log.ts';
import type { OutgoingRecord } from '../../record.ts';
import type { TopicSettings } from '../../topics.ts';
import type { Table, Tables } from './tables.ts';

const NEXT_ID = Buffer.from('next-id');
/** LMDB limits keys to 1978 bytes, and a claim's key holds both a group name and a topic name. */
const MAX_NAME_LENGTH = 249;

export interface StoredTopic extends Omit<TopicSettings, 'replicationFactor'> {
  /** The id of partition 0. The other partitions have consecutive ids. */
  readonly firstId: number;
}

type Settable = 'policy' | 'retentionMs' | 'retentionBytes' | 'maxRecordBytes';
const SETTABLE: readonly Settable[] = ['policy', 'retentionMs', 'retentionBytes', 'maxRecordBytes'];

/** Stores topic settings and caches them. `all` reloads the cache, which picks up changes by other processes. */
export class TopicCatalogue {
  readonly #topics: Table;
  readonly #meta: Table;
  readonly #cache = new Map<string, StoredTopic>();

  constructor(tables: Tables) {
    this.#topics = tables.topics;
    this.#meta = tables.meta;
  }

  /** @throws {LogError} `unknown-topic` */
  get(topic: string): StoredTopic {
    const entry = this.#cache.get(topic) ?? this.#load(topic);
    if (entry === undefined) throw new LogError('unknown-topic', `cannot find topic "${topic}"`);
    return entry;
  }

  /**
   * Returns a partition's id.
   *
   * @throws {LogError} `unknown-topic` if the topic or the partition does not exist
   */
  id(topic: string, partition: number): number {
    const { firstId, partitions } = this.get(topic);
    if (Number.isInteger(partition) && partition >= 0 && partition < partitions) return firstId + partition;
    const detail = `it has ${partitions}`;
    throw new LogError('unknown-topic', `cannot find partition ${partition} of topic "${topic}": ${detail}`);
  }

  /** Reloads and returns all topics. */
  all(): readonly StoredTopic[] {
    this.#cache.clear();
    const entries = [...this.#topics.getRange()].map(({ value }) => parse(value));
    for (const entry of entries) this.#cache.set(entry.name, entry);
    return entries;
  }

  /**
   * Creates missing topics. It also updates the retention and size limit of existing topics, because no other tool
   * can, but never their partition count or policy. Must be called in a write transaction.
   */
  create(topics: readonly TopicSettings[]): TopicOutcome[] {
    for (const topic of topics) checkSettings(topic);
    return topics.map((settings) => {
      const existing = this.#load(settings.name);
      const topic = existing ?? { firstId: this.#allocateIds(settings.partitions), ...settings };
      const { name, partitions, policy, firstId } = topic;
      this.#store({ ...limitsOf(settings), name, partitions, policy, firstId });
      return { topic: settings.name, outcome: existing === undefined ? 'created' : 'exists' };
    });
  }

  /** Compares the stored topics with the expected settings. */
  check(topics: readonly TopicSettings[]): TopicMismatch[] {
    return topics.flatMap((expected) => {
      const actual = this.#load(expected.name);
      if (actual === undefined) {
        const partitions = String(expected.partitions);
        return [{ topic: expected.name, setting: 'partitions', expected: partitions, actual: 'missing' }];
      }
      return (['partitions', ...SETTABLE] as const)
        .filter((setting) => expected[setting] !== actual[setting])
        .map((setting) => ({
          topic: expected.name,
          setting,
          expected: String(expected[setting] ?? 'none'),
          actual: String(actual[setting] ?? 'none'),
        }));
    });
  }

  #allocateIds(count: number): number {
    const next = this.#meta.get(NEXT_ID)?.readUInt32BE(0) ?? 0;
    const after = Buffer.alloc(4);
    after.writeUInt32BE(next + count);
    this.#meta.putSync(NEXT_ID, after);
    return next;
  }

  #store(entry: StoredTopic): void {
    this.#topics.putSync(Buffer.from(entry.name), Buffer.from(JSON.stringify(entry)));
    this.#cache.delete(entry.name);
  }

  #load(topic: string): StoredTopic | undefined {
    const stored = this.#topics.get(Buffer.from(topic));
    if (stored === undefined) return undefined;
    const entry = parse(stored);
    this.#cache.set(topic, entry);
    return entry;
  }
}

function limitsOf(settings: TopicSettings): Pick<TopicSettings, 'retentionMs' | 'retentionBytes' | 'maxRecordBytes'> {
  return {
    maxRecordBytes: settings.maxRecordBytes,
    ...(settings.retentionMs === undefined ? {} : { retentionMs: settings.retentionMs }),
    ...(settings.retentionBytes === undefined ? {} : { retentionBytes: settings.retentionBytes }),
  };
}

function checkSettings({ name, partitions }: TopicSettings): void {
  if (!/^[\w.-]+$/.test(name) || name.length > MAX_NAME_LENGTH) {
    const allowed = `the name must consist of up to ${MAX_NAME_LENGTH} letters, digits, ".", "_" and "-"`;
    throw new LogError('misconfigured', `cannot create topic "${name}": ${allowed}`);
  }
  if (!Number.isInteger(partitions) || partitions < 1) {
    throw new LogError('misconfigured', `cannot create topic "${name}" with ${partitions} partitions`);
  }
}

/** The cast is safe because only `#store` writes these rows. */
function parse(stored: Buffer): StoredTopic {
  return JSON.parse(stored.toString()) as StoredTopic;
}

const SEALED = Buffer.from('sealed');

function sealedTopics({ meta }: Pick<Tables, 'meta'>): readonly string[] {
  const stored = meta.get(SEALED);
  return stored === undefined ? [] : (JSON.parse(stored.toString()) as string[]);
}

/** Seals or unseals topics. Must be called in a write transaction. */
export function setSealed(tables: Pick<Tables, 'meta'>, topics: readonly string[], isSealed: boolean): void {
  const others = sealedTopics(tables).filter((topic) => !topics.includes(topic));
  tables.meta.putSync(SEALED, Buffer.from(JSON.stringify(isSealed ? [...others, ...topics] : others)));
}

/**
 * Must be called in the transaction that appends the records, because another process can seal a topic at any time.
 *
 * @throws {LogError} `unavailable` if a record's topic is sealed
 */
export function expectUnsealed(tables: Pick<Tables, 'meta'>, records: readonly Pick<OutgoingRecord, 'topic'>[]): void {
  const sealed = sealedTopics(tables);
  const rejected = sealed.length === 0 ? undefined : records.find(({ topic }) => sealed.includes(topic));
  if (rejected === undefined) return;
  throw new LogError(
    'unavailable',
    `cannot append to topic "${rejected.topic}": it is sealed while the log is being repartitioned`,
  );
}
