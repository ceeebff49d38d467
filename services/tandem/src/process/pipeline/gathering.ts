// A log from 0.5.0 or earlier scatters the series of a sender without a replica label over its partitions. If that label
// comes or goes, they change their partition, and rules would count them in both.
import type { NamedSender } from '@tandem/ingest';
import { clusterIdOf } from '@tandem/records';
import type { Logger } from '@tandem/runtime/telemetry';
import { runWithin } from '@tandem/runtime/time';

interface GatheringOptions {
  readonly logger: Logger;
  /** Lists the senders that dedup has stored. */
  readonly knownSenders: () => Promise<readonly NamedSender[]>;
  /** Moves all series to the partitions of their clusters. The process is then rebuilt on the new layout. */
  readonly gather: (signal: AbortSignal) => Promise<void>;
}

/** `unsure` lasts while the log is asked for the sender's past. */
type Admission = 'admitted' | 'held' | { readonly unsure: Promise<unknown> };

/** Trouble with the topic `clusters` must not stop the senders. */
const LOOK_UP_MS = 5000;
/** Beyond this many senders, all are looked up again. */
const MAX_SENDERS = 20_000;
const REMEDY = 'run "tandem topics renew --by-cluster" once all processes run this version and all stores are up';

/** Holds a sender whose replica label has come or gone, until its series are in one partition either way. */
export class Gathering {
  readonly #options: GatheringOptions;
  readonly #stopped = new AbortController();
  readonly #senders = new Map<string, Admission>();
  #known: Promise<ReadonlySet<string>> | undefined;
  #move: Promise<void> | undefined;

  constructor(options: GatheringOptions) {
    this.#options = options;
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#move;
  }

  async admits(sender: NamedSender): Promise<boolean> {
    const id = idOf(sender);
    if (!this.#senders.has(id)) {
      if (this.#senders.size >= MAX_SENDERS && this.#move === undefined) this.#senders.clear();
      this.#senders.set(id, { unsure: runWithin(() => this.#meet(sender), LOOK_UP_MS) });
    }
    const admission = this.#senders.get(id);
    if (typeof admission === 'object') await admission.unsure;
    return this.#senders.get(id) !== 'held';
  }

  async #meet(sender: NamedSender): Promise<void> {
    const before = idOf({ ...sender, hasReplica: !sender.hasReplica });
    const known = await (this.#known ??= this.#readKnown());
    const hasChanged = known.has(before) || this.#senders.has(before);
    this.#senders.set(idOf(sender), hasChanged ? 'held' : 'admitted');
    if (hasChanged) this.#move ??= this.#gather(sender);
  }

  /** Senders that appear together share one read. */
  async #readKnown(): Promise<ReadonlySet<string>> {
    try {
      return new Set((await this.#options.knownSenders()).map(idOf));
    } catch (error) {
      this.#options.logger.warn({ error }, 'cannot tell whether a sender has gained or lost its replica label');
      return new Set();
    } finally {
      this.#known = undefined;
    }
  }

  async #gather({ tenant, cluster }: NamedSender): Promise<void> {
    const { logger, gather } = this.#options;
    const { signal } = this.#stopped;
    logger.info({ tenant, cluster }, 'a sender has gained or lost its replica label, and waits while series are moved');
    try {
      await gather(signal);
    } catch (error) {
      if (signal.aborted) return;
      const problem = 'cannot move the series, so rules count those of this cluster twice for five minutes';
      logger.warn({ tenant, cluster, error, remedy: REMEDY }, problem);
      for (const [id, admission] of this.#senders) if (admission === 'held') this.#senders.set(id, 'admitted');
      this.#move = undefined;
    }
  }
}

function idOf({ tenant, cluster, hasReplica }: NamedSender): string {
  return `${hasReplica ? 'pair' : 'single'} ${clusterIdOf(tenant, cluster)}`;
}
