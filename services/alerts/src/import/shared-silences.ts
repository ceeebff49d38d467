import { type Silence, silenceRetainedUntilMs } from '@tandem/alertmanager';

/**
 * Merges an instance's silences with those in a file that other instances write too. While the log is away, each may
 * have some that the others lack.
 */
export class SharedSilences {
  readonly #retentionMs: number;
  /** What the file held when this instance last read or wrote it. Whatever else it holds, another has written. */
  #known: Uint8Array;
  /** The silences of which only the file has the newest version. */
  readonly #ofOthers = new Map<string, Silence>();

  constructor(contentsAtStart: Uint8Array, retentionMs: number) {
    this.#known = contentsAtStart;
    this.#retentionMs = retentionMs;
  }

  /** Returns the newest version of each silence. */
  async merge(own: readonly Silence[], contents: Uint8Array, nowMs: number): Promise<readonly Silence[]> {
    for (const silence of await this.#writtenByOthers(contents)) {
      const before = this.#ofOthers.get(silence.id);
      if (before === undefined || before.updatedAtMs < silence.updatedAtMs) this.#ofOthers.set(silence.id, silence);
    }
    for (const { id, updatedAtMs } of own)
      if ((this.#ofOthers.get(id)?.updatedAtMs ?? 0) <= updatedAtMs) this.#ofOthers.delete(id);
    for (const [id, silence] of this.#ofOthers)
      if (silenceRetainedUntilMs(silence, this.#retentionMs) <= nowMs) this.#ofOthers.delete(id);
    return [...own.filter(({ id }) => !this.#ofOthers.has(id)), ...this.#ofOthers.values()];
  }

  wrote(contents: Uint8Array): void {
    this.#known = contents;
  }

  /** A damaged file is replaced. */
  async #writtenByOthers(contents: Uint8Array): Promise<readonly Silence[]> {
    if (Buffer.compare(contents, this.#known) === 0) return [];
    const { readSilencesSnapshot, splitSnapshot } = await import('@tandem/alertmanager/snapshot');
    // Decoding compiles regular expressions, so the records are compared as bytes first.
    const known = new Set(splitSnapshot(this.#known).map(keyOf));
    const outcome = readSilencesSnapshot(
      Buffer.concat(splitSnapshot(contents).filter((one) => !known.has(keyOf(one)))),
    );
    return outcome.ok ? outcome.records : [];
  }
}

function keyOf({ buffer, byteOffset, byteLength }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString('latin1');
}
