import type { Address, BrokerConnection } from './connection.ts';
import { ByteReader, compactText, int32, NO_TAGS, skipTags, text, uvarint } from './primitives.ts';

/** One broker's view of a partition's leader and replicas. */
export interface Leadership {
  /** The leader's node id, or -1 while there is none. */
  readonly leader: number;
  /** Grows with every change of the leader (KIP-320). It is -1 on services that keep no epochs. */
  readonly epoch: number;
  readonly replicas: readonly number[];
  readonly inSync: readonly number[];
}

interface TopicMetadata {
  readonly errorCode: number;
  readonly name: string;
  /** A topic that is made anew has another. Brokers before 2.8 have none. */
  readonly id: string | undefined;
  /** Indexed by partition. */
  readonly partitions: readonly Leadership[];
}

export interface Metadata {
  /** The live brokers, by node id. */
  readonly brokers: ReadonlyMap<number, Address>;
  readonly racks: ReadonlySet<string>;
  readonly controllerId: number;
  readonly topics: readonly TopicMetadata[];
}

/** The first version with leader epochs. kafkajs stops at 6. Versions 5 and 6 differ in nothing else. */
const WITH_EPOCHS = 7;
/** The first version with topic IDs (KIP-516). It has the flexible encoding. */
const WITH_IDS = 10;
const NO_ID = Buffer.alloc(16);
const NO_AUTO_CREATION = Buffer.from([0]);
/** Neither those on the cluster nor those on the topics. */
const NO_AUTHORIZED_OPERATIONS = Buffer.from([0, 0]);

/** Asks for the brokers and for these topics. An empty list asks for the brokers alone. */
export async function fetchMetadata(
  broker: Pick<BrokerConnection, 'version' | 'send'>,
  topics: readonly string[] | 'all',
): Promise<Metadata> {
  const newest = broker.version('Metadata', WITH_IDS);
  const version = newest === WITH_IDS ? newest : Math.min(newest, WITH_EPOCHS);
  const isFlexible = version === WITH_IDS;
  const body = isFlexible ? flexibleRequest(topics) : plainRequest(topics);
  const reader = new MetadataReader(await broker.send({ name: 'Metadata', version, body, isFlexible }), version);
  return reader.read();
}

/** A null array stands for all topics. */
function plainRequest(topics: readonly string[] | 'all'): readonly Buffer[] {
  return [...(topics === 'all' ? [int32(-1)] : [int32(topics.length), ...topics.map(text)]), NO_AUTO_CREATION];
}

function flexibleRequest(topics: readonly string[] | 'all'): readonly Buffer[] {
  const entryOf = (name: string): readonly Buffer[] => [NO_ID, compactText(name), NO_TAGS];
  const array = topics === 'all' ? [uvarint(0)] : [uvarint(topics.length + 1), ...topics.flatMap(entryOf)];
  return [NO_TAGS, ...array, NO_AUTO_CREATION, NO_AUTHORIZED_OPERATIONS, NO_TAGS];
}

class MetadataReader {
  readonly #reader: ByteReader;
  readonly #version: number;
  readonly #isFlexible: boolean;
  readonly #racks = new Set<string>();

  constructor(payload: Buffer, version: number) {
    this.#reader = new ByteReader(payload);
    this.#version = version;
    this.#isFlexible = version === WITH_IDS;
  }

  read(): Metadata {
    this.#endStructure(); // The header.
    this.#reader.int32(); // Throttle time.
    const brokers = new Map(this.#array(() => this.#broker()));
    this.#text(); // Cluster id.
    return {
      brokers,
      racks: this.#racks,
      controllerId: this.#reader.int32(),
      topics: this.#array(() => this.#topic()),
    };
  }

  #broker(): [number, Address] {
    const nodeId = this.#reader.int32();
    const address = { host: this.#text(), port: this.#reader.int32() };
    const rack = this.#text();
    if (rack !== '') this.#racks.add(rack);
    this.#endStructure();
    return [nodeId, address];
  }

  #topic(): TopicMetadata {
    const errorCode = this.#reader.int16();
    const name = this.#text();
    const id = this.#isFlexible ? this.#reader.slice(NO_ID.length) : NO_ID;
    this.#reader.int8(); // Whether it is internal.
    const partitions: Leadership[] = [];
    for (const [partition, leadership] of this.#array(() => this.#partition())) partitions[partition] = leadership;
    if (this.#isFlexible) this.#reader.int32(); // Authorized operations.
    this.#endStructure();
    return { errorCode, name, id: id.equals(NO_ID) ? undefined : id.toString('base64url'), partitions };
  }

  #partition(): [number, Leadership] {
    const reader = this.#reader;
    const nodes = (): number[] => this.#array(() => reader.int32());
    reader.int16(); // The error code says no more than a leader of -1.
    const partition = reader.int32();
    const leader = reader.int32();
    const epoch = this.#version < WITH_EPOCHS ? -1 : reader.int32();
    const leadership = { leader, epoch, replicas: nodes(), inSync: nodes() };
    nodes(); // Offline replicas.
    this.#endStructure();
    return [partition, leadership];
  }

  #text(): string {
    if (!this.#isFlexible) return this.#reader.text() ?? '';
    return this.#reader.slice(Math.max(0, this.#reader.uvarint() - 1)).toString();
  }

  #array<T>(readItem: () => T): T[] {
    if (!this.#isFlexible) return this.#reader.array(readItem);
    return Array.from({ length: Math.max(0, this.#reader.uvarint() - 1) }, readItem);
  }

  #endStructure(): void {
    if (this.#isFlexible) skipTags(this.#reader);
  }
}
