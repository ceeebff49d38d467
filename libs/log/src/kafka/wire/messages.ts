/* The fields we use of the requests and responses that kafkajs encodes. 64-bit integers are decimal strings. */

interface PartitionCode {
  readonly partition: number;
  readonly errorCode: number;
}

/** The producer of a transaction or of a sequence of batches. */
export interface Producer {
  /** A decimal string. */
  readonly producerId: string;
  readonly producerEpoch: number;
}

interface InTransaction extends Producer {
  readonly transactionalId: string;
}

/** Request and response types by API name. `GroupCoordinator` is the kafkajs name for FindCoordinator. */
export interface Exchanges {
  readonly GroupCoordinator: {
    readonly fields: { readonly groupId: string; readonly coordinatorType: 0 | 1 };
    readonly response: {
      readonly errorCode: number;
      readonly coordinator: { readonly nodeId: number; readonly host: string; readonly port: number };
    };
  };
  readonly JoinGroup: {
    readonly fields: {
      readonly groupId: string;
      readonly sessionTimeout: number;
      readonly rebalanceTimeout: number;
      readonly memberId: string;
      readonly protocolType: 'consumer';
      readonly groupProtocols: readonly { readonly name: string; readonly metadata: Buffer }[];
    };
    readonly response: {
      readonly errorCode: number;
      readonly generationId: number;
      readonly leaderId: string;
      readonly memberId: string;
      readonly members: readonly { readonly memberId: string; readonly memberMetadata: Buffer }[];
    };
  };
  readonly SyncGroup: {
    readonly fields: {
      readonly groupId: string;
      readonly generationId: number;
      readonly memberId: string;
      readonly groupAssignment: readonly { readonly memberId: string; readonly memberAssignment: Buffer }[];
    };
    readonly response: { readonly errorCode: number; readonly memberAssignment: Buffer };
  };
  readonly Heartbeat: {
    readonly fields: { readonly groupId: string; readonly groupGenerationId: number; readonly memberId: string };
    readonly response: { readonly errorCode: number };
  };
  readonly DescribeGroups: {
    readonly fields: { readonly groupIds: readonly string[] };
    readonly response: {
      readonly groups: readonly {
        readonly errorCode: number;
        readonly members: readonly { readonly memberMetadata: Buffer | null }[];
      }[];
    };
  };
  readonly ListGroups: {
    readonly fields: object;
    readonly response: { readonly errorCode: number; readonly groups: readonly { readonly groupId: string }[] };
  };
  readonly OffsetFetch: {
    /** No topics stand for all that the group has committed to. */
    readonly fields: { readonly groupId: string; readonly topics: readonly [] };
    readonly response: { readonly errorCode: number; readonly responses: readonly { readonly topic: string }[] };
  };
  readonly LeaveGroup: {
    readonly fields: { readonly groupId: string; readonly memberId: string };
    readonly response: { readonly errorCode: number };
  };
  readonly InitProducerId: {
    readonly fields: { readonly transactionalId: string | null; readonly transactionTimeout: number };
    readonly response: Producer & { readonly errorCode: number };
  };
  readonly AddPartitionsToTxn: {
    readonly fields: InTransaction & {
      readonly topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
    };
    readonly response: { readonly errors: readonly { readonly partitionErrors: readonly PartitionCode[] }[] };
  };
  readonly AddOffsetsToTxn: {
    readonly fields: InTransaction & { readonly groupId: string };
    readonly response: { readonly errorCode: number };
  };
  readonly TxnOffsetCommit: {
    readonly fields: InTransaction & {
      readonly groupId: string;
      readonly topics: readonly {
        readonly topic: string;
        readonly partitions: readonly {
          readonly partition: number;
          readonly offset: string;
          readonly metadata: string | null;
        }[];
      }[];
    };
    readonly response: { readonly topics: readonly { readonly partitions: readonly PartitionCode[] }[] };
  };
  readonly EndTxn: {
    readonly fields: InTransaction & { readonly transactionResult: boolean };
    readonly response: { readonly errorCode: number };
  };
  readonly CreateTopics: {
    readonly fields: {
      readonly topics: readonly {
        readonly topic: string;
        readonly numPartitions: number;
        readonly replicationFactor: number;
        readonly configEntries: readonly { readonly name: string; readonly value: string }[];
      }[];
      readonly timeout: number;
    };
    readonly response: {
      readonly topicErrors: readonly {
        readonly topic: string;
        readonly errorCode: number;
        readonly errorMessage: string | null;
      }[];
    };
  };
  readonly DeleteTopics: {
    readonly fields: { readonly topics: readonly string[]; readonly timeout: number };
    readonly response: { readonly topicErrors: readonly { readonly errorCode: number }[] };
  };
  readonly DeleteGroups: {
    readonly fields: readonly string[];
    readonly response: { readonly results: readonly { readonly errorCode: number }[] };
  };
  readonly DescribeConfigs: {
    readonly fields: { readonly resources: readonly { readonly type: number; readonly name: string }[] };
    readonly response: {
      readonly resources: readonly {
        readonly errorCode: number;
        readonly resourceName: string;
        readonly configEntries: readonly {
          readonly configName: string;
          readonly configValue: string | null;
          readonly configSource: number;
          readonly readOnly: boolean;
        }[];
      }[];
    };
  };
}

/** A request kafkajs can encode. */
export type RequestName = keyof Exchanges;
