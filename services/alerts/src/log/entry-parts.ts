import { type NotificationEntry } from '@tandem/alertmanager';

/** Most alerts that one record of an entry tells of: 17 bytes for each, and twice the group's key, fit into 1 MiB. */
const ALERTS_PER_RECORD = 40_000;
const NONE: ReadonlySet<string> = new Set();

/** An entry as its records have it: the first part is that of the entry's own key, the others have keys of their own (SPEC.md, N10). */
export function partsOf(entry: NotificationEntry): readonly NotificationEntry[] {
  const count = entry.firing.size + entry.resolved.size;
  if (count <= ALERTS_PER_RECORD) return [entry];
  const [firing, resolved] = [[...entry.firing], [...entry.resolved]];
  return Array.from({ length: Math.ceil(count / ALERTS_PER_RECORD) }, (_, place) => {
    const from = place * ALERTS_PER_RECORD;
    const behind = Math.max(0, from - firing.length);
    const room = ALERTS_PER_RECORD - firing.slice(from, from + ALERTS_PER_RECORD).length;
    return {
      ...entry,
      firing: new Set(firing.slice(from, from + ALERTS_PER_RECORD)),
      resolved: new Set(resolved.slice(behind, behind + room)),
    };
  });
}

/** The parts of entries as they were read, until the first one comes, which is written last. */
export class EntryParts {
  /** By key of the target, and place. */
  readonly #parts = new Map<string, Map<number, NotificationEntry>>();

  put(key: string, place: number, part: NotificationEntry): void {
    const parts = this.#parts.get(key) ?? new Map<number, NotificationEntry>();
    this.#parts.set(key, parts.set(place, part));
  }

  delete(key: string, place: number): void {
    const parts = this.#parts.get(key);
    if (parts?.delete(place) === true && parts.size === 0) this.#parts.delete(key);
  }

  /**
   * The whole entry. Of a part that is not there, or is another entry's by now, nothing is known: what it told of is told
   * again.
   */
  join(key: string, first: NotificationEntry): NotificationEntry {
    const parts = this.#parts.get(key);
    if (parts === undefined) return first;
    const [firing, resolved] = [new Set(first.firing), new Set(first.resolved)];
    for (const [place, part] of parts) {
      if (part.timestampMs !== first.timestampMs) continue;
      for (const hash of part.firing) firing.add(hash);
      for (const hash of part.resolved) resolved.add(hash);
      // Only when it ends is asked for still.
      parts.set(place, { ...part, firing: NONE, resolved: NONE });
    }
    return { ...first, firing, resolved };
  }

  /** Keys and places of what is past its time. */
  *expired(nowMs: number): IterableIterator<readonly [key: string, place: number]> {
    for (const [key, parts] of this.#parts) {
      for (const [place, { expiresAtMs }] of parts) if (expiresAtMs <= nowMs) yield [key, place];
    }
  }
}
