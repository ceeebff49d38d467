import { LogError } from '../../log-error.ts';

/** A topic from its creation to its deletion. Offsets mean nothing beyond it. */
export interface TopicLife {
  readonly id: string;
  /** Aborts with a {@link LogError} once the brokers have named another topic of this name. */
  readonly signal: AbortSignal;
}

interface Known {
  readonly life: TopicLife;
  readonly ending: AbortController;
  readonly formerId: string | undefined;
  /** Monotonic ms. */
  readonly sinceMs: number;
}

/**
 * For this long, the client ignores a broker that still reports a topic's old ID, because its metadata may lag. After
 * that, the client takes the old ID for a topic that was restored from a backup.
 */
const STALE_MS = 30_000;

/** Remembers each topic's ID. When the brokers report another ID, somebody has deleted and recreated the topic. */
export class TopicLives {
  readonly #known = new Map<string, Known>();
  /** Called with the name of each topic whose ID has changed. */
  onReplaced: (topic: string) => void = () => undefined;

  /** It is undefined before the topic's first metadata, and with brokers that have no IDs. */
  of(topic: string): TopicLife | undefined {
    return this.#known.get(topic)?.life;
  }

  /** Notes what a broker says. One that has not heard of the new topic yet names the `former`. */
  note(topic: string, id: string | undefined): 'same' | 'new' | 'former' {
    const known = this.#known.get(topic);
    if (id === undefined || id === known?.life.id) return 'same';
    if (id === known?.formerId && performance.now() - known.sinceMs < STALE_MS) return 'former';
    const ending = new AbortController();
    const life = { id, signal: ending.signal };
    this.#known.set(topic, { life, ending, formerId: known?.life.id, sinceMs: performance.now() });
    if (known === undefined) return 'new';
    this.onReplaced(topic);
    known.ending.abort(new LogError('unknown-topic', `topic "${topic}" was deleted and created again`));
    return 'new';
  }
}
