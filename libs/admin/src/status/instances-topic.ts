// Nothing but the console, `top` and `doctor` needs `instances`, so an installation on Kafka may lack this topic or
// its ACLs.
import { type Log, LogError, type OutgoingRecord, topicName } from '@tandem/log';

/** The way to the topic. On the services' connection to Kafka, a missing ACL would make the process unready. */
export class InstancesTopic {
  readonly name: string;
  /** Whether Tandem does not create the topic by itself. */
  readonly isOptional: boolean;
  readonly #connect: (() => Promise<Log>) | undefined;
  readonly #shared: Log;
  #own: Promise<Log> | undefined;

  /** @param connect opens a connection of its own. The embedded log needs none. */
  constructor(prefix: string, shared: Log, connect?: () => Promise<Log>) {
    this.name = topicName(prefix, 'instances');
    this.isOptional = connect !== undefined;
    this.#connect = connect;
    this.#shared = shared;
  }

  /** Connects if necessary. @throws {LogError} `unknown-topic` among others */
  async open(): Promise<Log> {
    if (this.#connect === undefined) return this.#shared;
    const log = await (this.#own ??= this.#connect());
    await log.partitions(this.name);
    return log;
  }

  /** Writes a report or a tombstone for each ID. Only partition 0 is used. @throws {LogError} */
  async write(ids: readonly string[], record: Pick<OutgoingRecord, 'value' | 'headers'>): Promise<void> {
    const log = await this.open();
    await log.append(ids.map((id) => ({ topic: this.name, partition: 0, key: Buffer.from(id), ...record })));
  }

  /** Closes the connection in the background, because that can take long during an outage. */
  disconnect(): void {
    this.#own?.then((log) => log.close()).catch(() => undefined);
    this.#own = undefined;
  }
}

/** Whether an error means that the topic or an ACL is missing. */
export function isUnusable(error: unknown): boolean {
  return error instanceof LogError && (error.reason === 'unknown-topic' || error.reason === 'misconfigured');
}
