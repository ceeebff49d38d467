import type { LabelSet } from '../labels/label-set.ts';
import { AcknowledgementIndex } from './acknowledgement-index.ts';
import { acknowledgementOf } from './acknowledgement.ts';
import { SilenceIndex } from './silence-index.ts';
import { newerSilence, type Silence, silenceMatches, silenceRetainedUntilMs, silenceState } from './silence.ts';

/** A silence with the table version at which it was stored. */
interface Entry {
  readonly silence: Silence;
  readonly version: number;
}

/** The silences that matched an alert at a table version. */
interface CachedMatches {
  readonly version: number;
  readonly ids: readonly string[];
}

/** With more new silences than this, an index lookup is cheaper than testing each one. */
const MAX_INCREMENTAL = 8;

/**
 * Stores silences and finds the ones that match an alert. Results are cached per alert. If only a few silences have
 * changed since, only those are tested.
 */
export class SilenceTable {
  /** These silences match no alert here, because they hold back less than the others. */
  readonly acknowledgements = new AcknowledgementIndex();
  readonly #byId = new Map<string, Entry>();
  readonly #index = new SilenceIndex();
  /** Entries in version order, including some that have been replaced or deleted. */
  #inOrder: Entry[] = [];
  /** Cached results by alert fingerprint. */
  readonly #cache = new Map<string, CachedMatches>();
  #version = 0;

  get size(): number {
    return this.#byId.size;
  }

  /** Stores a silence if it is new or newer than the stored version, and returns whether it did. */
  put(silence: Silence): boolean {
    const existing = this.#byId.get(silence.id)?.silence;
    if (newerSilence(existing, silence) === existing) return false;
    if (existing !== undefined) this.#unindex(existing);
    const acknowledgement = acknowledgementOf(silence);
    if (acknowledgement === undefined) this.#index.put(silence);
    else this.acknowledgements.add(acknowledgement);
    this.#version += 1;
    const entry = { silence, version: this.#version };
    this.#byId.set(silence.id, entry);
    this.#inOrder.push(entry);
    if (this.#inOrder.length > 2 * this.#byId.size)
      this.#inOrder = this.#inOrder.filter((candidate) => this.#isCurrent(candidate));
    return true;
  }

  get(id: string): Silence | undefined {
    return this.#byId.get(id)?.silence;
  }

  delete(id: string): void {
    const existing = this.get(id);
    if (existing !== undefined) this.#unindex(existing);
    this.#byId.delete(id);
  }

  #unindex(silence: Silence): void {
    if (this.acknowledgements.has(silence.id)) this.acknowledgements.delete(silence.id);
    else this.#index.delete(silence);
  }

  *values(): IterableIterator<Silence> {
    for (const { silence } of this.#byId.values()) yield silence;
  }

  /** Returns the sorted IDs of the active silences that match an alert. */
  silencedBy(fingerprint: string, labels: LabelSet, nowMs: number): readonly string[] {
    return this.#activeAmong(this.matchingIds(fingerprint, labels), nowMs);
  }

  /** Like `silencedBy`, but leaves out the silences made since the alert was last matched, if there are many. */
  lastSilencedBy(fingerprint: string, labels: LabelSet, nowMs: number): readonly string[] {
    const cached = this.#cache.get(fingerprint);
    const isFarBehind = cached !== undefined && this.#version - cached.version > MAX_INCREMENTAL;
    return this.#activeAmong(isFarBehind ? cached.ids : this.matchingIds(fingerprint, labels), nowMs);
  }

  hasMatched(fingerprint: string): boolean {
    return this.#cache.has(fingerprint);
  }

  /** Drops the cached result of a deleted alert. */
  forgetAlert(fingerprint: string): void {
    this.#cache.delete(fingerprint);
  }

  /** Returns the IDs of the silences whose retention has passed. */
  pastRetention(nowMs: number, retentionMs: number): readonly string[] {
    return [...this.values()]
      .filter((silence) => silenceRetainedUntilMs(silence, retentionMs) <= nowMs)
      .map(({ id }) => id);
  }

  /** Checks that an entry has been neither deleted nor replaced. */
  #isCurrent(entry: Entry): boolean {
    return this.#byId.get(entry.silence.id) === entry;
  }

  #activeAmong(ids: readonly string[], nowMs: number): readonly string[] {
    return ids.length === 0 ? ids : ids.filter((id) => this.#isActive(id, nowMs)).toSorted();
  }

  #isActive(id: string, nowMs: number): boolean {
    const silence = this.get(id);
    return silence !== undefined && silenceState(silence, nowMs) === 'active';
  }

  /** Returns the IDs of the silences that match an alert, whatever their state. */
  matchingIds(fingerprint: string, labels: LabelSet): readonly string[] {
    const cached = this.#cache.get(fingerprint);
    if (cached?.version === this.#version) return cached.ids;
    const ids =
      cached === undefined || this.#version - cached.version > MAX_INCREMENTAL
        ? this.#lookUp(labels)
        : this.#update(cached, labels);
    this.#cache.set(fingerprint, { version: this.#version, ids });
    return ids;
  }

  #lookUp(labels: LabelSet): readonly string[] {
    return Array.from(new Set(this.#index.matching(labels)), ({ id }) => id);
  }

  #update(cached: CachedMatches, labels: LabelSet): readonly string[] {
    const ids = new Set(cached.ids.filter((id) => this.#byId.has(id)));
    for (const silence of this.#since(cached.version)) {
      if (!this.acknowledgements.has(silence.id) && silenceMatches(silence, labels)) ids.add(silence.id);
      else ids.delete(silence.id);
    }
    return [...ids];
  }

  /** Yields the silences stored after a version, newest first, without visiting older ones. */
  *#since(version: number): IterableIterator<Silence> {
    for (let at = this.#inOrder.length - 1; at >= 0; at--) {
      const entry = this.#inOrder[at];
      if (entry === undefined || entry.version <= version) return;
      if (this.#isCurrent(entry)) yield entry.silence;
    }
  }
}
