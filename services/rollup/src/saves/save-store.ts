import type { OutgoingRecord } from '@tandem/log';
import type { PartSeries } from '@tandem/rules/parts';

import type { SharedParts } from '../long-windows/long-windows.ts';
import { type Author, type IndexedPart, SAVED_STAGE, SERVICE_WRITER } from '../long-windows/part-index.ts';
import { PartStore, type PartStoreOptions } from '../long-windows/part-store.ts';
import type { Save } from './save.ts';

export interface SaveStoreOptions extends SharedParts, Pick<PartStoreOptions, 'log' | 'topics' | 'commit' | 'signal'> {
  readonly partition: number;
}

export interface StoredSave extends Save {
  readonly part: IndexedPart;
}

/** Keeps the saves of one source as parts. In place of a start, each has the lowest number that was free. */
export class SaveStore {
  readonly #options: SaveStoreOptions;
  readonly #author: Author;
  readonly #parts: PartStore;

  constructor(options: SaveStoreOptions) {
    const { version: layout, ...placement } = options.layout();
    const commit = async (records: readonly OutgoingRecord[]): Promise<void> => {
      await options.commit(records);
      options.onWritten(SAVED_STAGE, records);
    };
    this.#options = options;
    this.#author = { stage: SAVED_STAGE, layout, partition: options.partition, writer: SERVICE_WRITER };
    this.#parts = new PartStore({
      ...options,
      ...placement,
      commit,
      author: this.#author,
      unreadable: () => undefined,
    });
  }

  /** Lists the saves in the order in which they were written. */
  async list(): Promise<readonly StoredSave[]> {
    await this.#options.index.refresh(this.#options.signal);
    const own = this.#stored().filter(({ layout }) => layout === this.#author.layout);
    return own
      .sort((a, b) => a.sequence - b.sequence)
      .flatMap((part) => (part.save === null ? [] : [{ ...part.save, part }]));
  }

  /** Returns whether all of it could be read. */
  read({ part }: StoredSave, onSeries: (series: PartSeries) => void): Promise<boolean> {
    return this.#parts.readWhole(part, onSeries);
  }

  /**
   * Writes a save. If a crash interrupts that, the next one gets the same number, and so replaces its records.
   *
   * @param describe is called after the last series has been taken
   */
  async write(series: Iterable<PartSeries>, describe: () => Save): Promise<void> {
    const { index, commit, signal } = this.#options;
    await index.refresh(signal);
    const used = new Set(this.#stored().map(({ fromMs }) => fromMs));
    let number = 0;
    while (used.has(number)) number++;
    const part = await this.#parts.writeRecords({ level: 0, fromMs: number }, series, 0);
    await commit([index.addition({ ...part, save: describe() })]);
  }

  /** Deletes all other saves of this partition, and those of earlier layouts. */
  keepOnly(kept: readonly StoredSave[]): Promise<void> {
    const sequences = new Set(kept.map(({ part }) => part.sequence));
    return this.#parts.delete(this.#stored().filter(({ sequence }) => !sequences.has(sequence)));
  }

  #stored(): IndexedPart[] {
    const { layout, partition } = this.#author;
    return [...this.#options.index.parts].filter(
      (part) => part.stage === SAVED_STAGE && (part.partition === partition || part.layout < layout),
    );
  }
}
