import { type RecordReader } from '@tandem/log';

import { retrying, type Retrying } from './retrying.ts';
import { TopicTail, type TopicTailOptions } from './topic-tail.ts';

export interface FollowedTopicOptions extends Pick<TopicTailOptions, 'topic' | 'apply'>, Retrying {
  readonly reader: Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;
}

/** Opens a {@link TopicTail} in the background, retrying until the log is available. */
export class FollowedTopic {
  readonly #options: FollowedTopicOptions;
  readonly #opened: Promise<TopicTail | undefined>;
  #tail: TopicTail | undefined;
  #open: (tail: TopicTail | undefined) => void = () => undefined;

  constructor(options: FollowedTopicOptions) {
    this.#options = options;
    this.#opened = new Promise((resolve) => (this.#open = resolve));
  }

  /** Undefined until the topic has been opened. */
  get tail(): TopicTail | undefined {
    return this.#tail;
  }

  /** Waits for the topic to open. Resolves to `undefined` if the signal aborts first. */
  opened(): Promise<TopicTail | undefined> {
    return this.#opened;
  }

  /** Starts following the topic. Never rejects. */
  async follow(): Promise<void> {
    await retrying(async () => {
      this.#tail = await TopicTail.open(this.#options);
    }, this.#options);
    this.#open(this.#tail);
  }

  /** Waits until all records acknowledged before the call are applied. Returns false if the signal aborts first. */
  async readToEnd(): Promise<boolean> {
    const tail = await this.#opened;
    return tail !== undefined && retrying(() => tail.readAllToEnd(this.#options.signal), this.#options);
  }
}
