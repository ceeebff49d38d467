export type UnpairedVerdict = 'replica-label-missing' | 'cluster-label-missing';

/** A sender that lacks either the cluster or the replica label, so its samples are not deduplicated. */
export interface UnpairedSender {
  readonly tenant: string;
  /** Exactly one of `cluster` and `replica` is `null`. */
  readonly cluster: string | null;
  readonly replica: string | null;
  /** The log time at which it was first seen, Unix ms. */
  readonly sinceMs: number;
  /** The log time at which it was last seen, Unix ms. */
  readonly heardAtMs: number;
}

/** A sender not seen for this much log time has been fixed or removed, and is forgotten. */
export const UNPAIRED_SILENT_MS = 900_000;
/** A sender's stored state is refreshed this often. */
const WRITTEN_EVERY_MS = 300_000;
/** The limit on tracked senders per partition. Further senders are ignored. */
export const MAX_UNPAIRED = 256;

interface SenderEntry {
  readonly sender: UnpairedSender;
  readonly writtenAtMs: number;
}

type UnpairedStep = 'write' | 'none' | 'overlooked';

/** Tracks a partition's unpaired senders by id (README.md, "Verdicts"). It never affects the output. */
export class UnpairedSenders {
  readonly #senders = new Map<string, SenderEntry>();

  /** All senders in order of arrival. */
  get senders(): readonly UnpairedSender[] {
    return Array.from(this.#senders.values(), ({ sender }) => sender);
  }

  restore(id: string, sender: UnpairedSender): void {
    this.#senders.set(id, { sender, writtenAtMs: sender.heardAtMs });
  }

  /** Notes a sender at a log time. Returns `write` if its state must be stored. */
  observe(id: string, name: Pick<UnpairedSender, 'tenant' | 'cluster' | 'replica'>, nowMs: number): UnpairedStep {
    const existing = this.#senders.get(id);
    if (existing === undefined && this.#senders.size >= MAX_UNPAIRED) return 'overlooked';
    const { tenant, cluster, replica } = name;
    const sender = { tenant, cluster, replica, sinceMs: existing?.sender.sinceMs ?? nowMs, heardAtMs: nowMs };
    const isDue = existing === undefined || Math.abs(nowMs - existing.writtenAtMs) >= WRITTEN_EVERY_MS;
    this.#senders.set(id, { sender, writtenAtMs: isDue ? nowMs : existing.writtenAtMs });
    return isDue ? 'write' : 'none';
  }

  get(id: string): UnpairedSender | undefined {
    return this.#senders.get(id)?.sender;
  }

  forget(id: string): void {
    this.#senders.delete(id);
  }

  /** Removes and returns the senders that have been silent for too long. */
  sweep(nowMs: number): readonly UnpairedSender[] {
    const expired: UnpairedSender[] = [];
    for (const [id, { sender }] of this.#senders) {
      if (Math.abs(nowMs - sender.heardAtMs) < UNPAIRED_SILENT_MS) continue;
      this.#senders.delete(id);
      expired.push(sender);
    }
    return expired;
  }
}

export function unpairedVerdict({ cluster }: Pick<UnpairedSender, 'cluster'>): UnpairedVerdict {
  return cluster === null ? 'cluster-label-missing' : 'replica-label-missing';
}
