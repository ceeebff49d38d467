import { firstRecordFrom, LogError, type LogRecord } from '@tandem/log';
import { isFarAhead } from '@tandem/prometheus/series';
import type { RuleWindows } from '@tandem/rules/source';

import { chainOf, type Save } from './save.ts';
import { SaveStore, type SaveStoreOptions, type StoredSave } from './save-store.ts';
import { StreamTime } from './stream-time.ts';

/** In the stream's time. A rebuild reads about this much of all series anyway. */
const SAVE_INTERVAL_MS = 300_000;
/** The keys of more leaves would not fit into a record. */
const MAX_SELECTORS = 20_000;

interface SourceSavesOptions extends SaveStoreOptions {
  /** Learns why saves cannot be read or written. A rebuild then reads all series of its windows. */
  readonly onProblem: (problem: string) => void;
}

/** The save that the next one continues. */
type Continued = Pick<Save, 'selectors' | 'until' | 'streamMs'>;

/** Saves the samples of one source's longer windows, and brings them back (SPEC.md, "Saves"). */
export class SourceSaves {
  readonly #options: SourceSavesOptions;
  readonly #store: SaveStore;
  #time = new StreamTime();
  #last: Continued | undefined;
  /** The keys of the saved leaves at the last look. */
  #selectors: readonly string[] | undefined;
  #dueAtMs = -Infinity;

  constructor(options: SourceSavesOptions) {
    this.#options = options;
    this.#store = new SaveStore(options);
  }

  /** Notes and returns records whose samples the windows get. It must see them all, and passes over repeats. */
  note(records: readonly LogRecord[]): readonly LogRecord[] {
    this.#time.note(records);
    return records;
  }

  /**
   * Fills new windows from the saves, if those have all that the evaluations from a time on need.
   *
   * @param position the offset up to which the source has read
   * @returns the offset from which their samples are missing, or `undefined` if all records must be read
   */
  async restore(windows: RuleWindows, timeMs: number, position: number, nowMs: number): Promise<number | undefined> {
    if (!this.#isFor(windows)) return undefined;
    await this.#unlessTopicIsGone(async () => {
      // What a clock that was ahead has left in a save would hide all correct samples until then.
      const isUsable = (save: Save): boolean =>
        save.until <= position && !isFarAhead(save.streamMs, nowMs) && hasAll(save, windows.savedSelectors);
      const chain = chainOf((await this.#store.list()).filter(isUsable), timeMs);
      const last = chain.at(-1);
      if (last === undefined || (chain[0]?.wholeFromMs ?? Infinity) > timeMs) return;
      if (!(await this.#isOfThisLog(last)) || !(await this.#read(chain, windows))) return;
      this.#time.restore(last);
      this.#last = { ...last, selectors: windows.savedSelectors };
      this.#selectors = windows.savedSelectors;
      this.#dueAtMs = last.streamMs + SAVE_INTERVAL_MS;
    });
    return this.#last?.until;
  }

  /** Takes the place of those that have seen all records of the same windows so far. */
  continueFrom(earlier: SourceSaves): void {
    this.#time = earlier.#time;
    this.#last = earlier.#last;
    this.#selectors = earlier.#selectors;
    this.#dueAtMs = earlier.#dueAtMs;
  }

  /** Returns an offset before which the restored saves know of no sample that is newer than a time. */
  offsetAt(timeMs: number): number {
    return this.#time.offsetAt(timeMs);
  }

  /**
   * Writes a save if one is due, and deletes those that no window reaches. The windows must have all noted records.
   *
   * @param neededMs the oldest evaluation that a next owner would need the samples of, or −∞ if that is unknown
   * @param isJustRead whether the windows have just been rebuilt for that evaluation, and have dropped nothing since
   */
  async saveIfDue(windows: RuleWindows, neededMs: number, isJustRead = false): Promise<void> {
    const { savedSelectors: selectors } = windows;
    const { nowMs } = this.#time;
    if (!this.#options.index.isLoaded || nowMs === -Infinity) return;
    if (selectors !== this.#selectors && !hasAll(this.#last, selectors)) {
      this.#last = undefined;
      this.#dueAtMs = -Infinity;
    }
    this.#selectors = selectors;
    if (nowMs < this.#dueAtMs) return;
    this.#dueAtMs = nowMs + SAVE_INTERVAL_MS;
    await this.#unlessTopicIsGone(async () => {
      await this.#write(windows, isJustRead ? neededMs : nowMs);
      // The next owner may go a little further back, as it does for an edited group.
      const chain = this.#last === undefined ? [] : chainOf(await this.#store.list(), neededMs - SAVE_INTERVAL_MS);
      await this.#store.keepOnly(chain);
    });
  }

  /** @param inMemoryFromMs the windows have all samples of the evaluations from this time on */
  async #write(windows: RuleWindows, inMemoryFromMs: number): Promise<void> {
    const last = this.#last;
    this.#last = undefined;
    if (!this.#isFor(windows) || windows.lacksSavedSeries) return;
    const { nowMs: streamMs, until, appendedMs, marks } = this.#time;
    const wholeFromMs = last === undefined ? inMemoryFromMs : last.streamMs + windows.reachMs;
    const save = { from: last?.until ?? null, until, appendedMs, wholeFromMs, marks, streamMs };
    await this.#store.write(windows.unsaved(last === undefined), () => {
      // A leaf can give way to the memory budget between two transactions.
      const written = { ...save, selectors: windows.lacksSavedSeries ? [] : windows.savedSelectors };
      if (written.selectors.length > 0) this.#last = written;
      return written;
    });
  }

  #isFor({ savedSelectors: { length } }: RuleWindows): boolean {
    return this.#options.index.isLoaded && length > 0 && length <= MAX_SELECTORS;
  }

  /** A restore, a move to Kafka or a topic that was made anew gives the offsets to other records. */
  async #isOfThisLog({ until, appendedMs }: Save): Promise<boolean> {
    const { log, topics, partition, signal } = this.#options;
    const last = await firstRecordFrom(log, { topic: topics.deduped, partition, signal }, { from: until - 1, until });
    return last?.offset === until - 1 && last.timestampMs === appendedMs;
  }

  /** It stops at a damaged save. Each series then has only its oldest samples, so a replay can add the others. */
  async #read(chain: readonly StoredSave[], windows: RuleWindows): Promise<boolean> {
    for (const save of chain) {
      if (await this.#store.read(save, (series) => windows.restore(series))) continue;
      this.#options.onProblem('a save is damaged or gone');
      return false;
    }
    return true;
  }

  /** Rules without long windows go on without these topics. */
  async #unlessTopicIsGone(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!(error instanceof LogError) || error.reason !== 'unknown-topic') throw error;
      this.#options.onProblem(error.message);
    }
  }
}

function hasAll(save: Pick<Save, 'selectors'> | undefined, selectors: readonly string[]): boolean {
  const own = new Set(save?.selectors);
  return selectors.every((selector) => own.has(selector));
}
