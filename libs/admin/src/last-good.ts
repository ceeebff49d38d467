import { createHash, randomUUID } from 'node:crypto';
import { closeSync, fsyncSync, mkdirSync, openSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';

import { describeError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

/** The files that each pattern has matched, and their texts. A reader uses what is here, and adds what it reads. */
export interface SeenFiles {
  readonly files: Map<string, readonly string[]>;
  readonly texts: Map<string, string>;
}

/** Some files as they were at one time, with the keys of the configuration that name them. */
export interface FilesVersion<Keys> {
  readonly keys: Keys;
  readonly seen: SeenFiles;
}

/** Why the files were refused at the start. */
export interface StartRefusal {
  readonly problem: string;
  /** The files that the problem mentions. */
  readonly paths: readonly string[];
  /** Whether no other version runs in their place. */
  readonly isStopped: boolean;
}

export type FilesKind = 'tandem' | 'rules' | 'alerts';

interface StoredVersion<Keys> {
  readonly format: number;
  readonly keys: Keys;
  readonly files: readonly (readonly [string, readonly string[]])[];
  readonly texts: readonly (readonly [string, string])[];
}

const FORMAT = 1;

export function unreadVersion<Keys>(keys: Keys): FilesVersion<Keys> {
  return { keys, seen: { files: new Map(), texts: new Map() } };
}

/** Returns what is known under a key, or reads and notes it. */
export function readOnce<T>(known: Map<string, T> | undefined, key: string, read: (key: string) => T): T {
  const value = known?.get(key) ?? read(key);
  known?.set(key, value);
  return value;
}

/**
 * Keeps the last version of some files that was accepted, so that a start can go on with it as a reload does. The
 * files can hold secrets, so the copy is outside the log and its backups, and only its owner can read it.
 */
export class LastGood<Keys> {
  readonly kind: FilesKind;
  /** It is set from a start that refused the files until a version is accepted. */
  refusal: StartRefusal | undefined;
  readonly #file: string;

  /** @param configFile tells processes apart that share a storage path, but not their configuration */
  constructor(kind: FilesKind, storagePath: string, configFile: string | undefined) {
    const owner = createHash('sha256').update(configFile === undefined ? '' : resolve(configFile));
    this.kind = kind;
    this.#file = join(storagePath, 'last-good', `${kind}-${owner.digest('hex').slice(0, 12)}.json`);
  }

  /** Reads the present files, or else the copy. @throws {Error} that of the present files, if neither is usable */
  load<T>(keys: Keys, read: (version: FilesVersion<Keys>) => T, readCopy = read): T {
    const present = unreadVersion(keys);
    this.refusal = undefined;
    try {
      return read(present);
    } catch (error) {
      return this.fallBack(error, present.seen, readCopy);
    }
  }

  /** Reads the copy in place of files that were refused. @throws {Error} their error, if it is missing or unusable */
  fallBack<T>(error: unknown, refused: SeenFiles, read: (version: FilesVersion<Keys>) => T): T {
    const problem = describeError(error);
    const paths = [...refused.texts.keys()].filter((path) => problem.includes(basename(path)));
    try {
      const { format, keys, files, texts } = JSON.parse(this.#stored()) as StoredVersion<Keys>;
      if (format !== FORMAT) throw error;
      const value = read({ keys, seen: { files: new Map(files), texts: new Map(texts) } });
      this.refusal = { problem, paths, isStopped: false };
      return value;
    } catch {
      this.refusal = { problem, paths, isStopped: true };
      throw error;
    }
  }

  /** Keeps a version that is in force. It never throws, and a crash or a full disk leaves the copy before it. */
  accept({ keys, seen }: FilesVersion<Keys>, logger: Pick<Logger, 'info' | 'warn'>): void {
    const version: StoredVersion<Keys> = { format: FORMAT, keys, files: [...seen.files], texts: [...seen.texts] };
    const text = JSON.stringify(version);
    const before = this.#stored();
    this.refusal = undefined;
    try {
      if (text !== before) this.#replace(text);
    } catch (error) {
      const fields = { file: this.#file, reason: describeError(error) };
      // A service on Kafka needs no disk, so only a copy that goes out of date is worth a warning.
      logger[before === '' ? 'info' : 'warn'](fields, 'cannot keep a copy of the last good files');
    }
  }

  #stored(): string {
    try {
      return readFileSync(this.#file, 'utf8');
    } catch {
      return '';
    }
  }

  #replace(text: string): void {
    const unfinished = `${this.#file}.${randomUUID()}`;
    mkdirSync(dirname(this.#file), { recursive: true });
    const descriptor = openSync(unfinished, 'wx', 0o600);
    try {
      writeFileSync(descriptor, text);
      fsyncSync(descriptor);
      renameSync(unfinished, this.#file);
    } finally {
      closeSync(descriptor);
      rmSync(unfinished, { force: true });
    }
  }
}
