import { existsSync } from 'node:fs';

import { type FilesVersion, LastGood, readOnce, unreadVersion } from '@tandem/admin/last-good';
import { type ConfigSources, peekConfig } from '@tandem/runtime/config';
import { readTextFile } from '@tandem/runtime/config/text-file';
import type { Logger } from '@tandem/runtime/telemetry';

import { type LoadedConfig, loadServiceConfig, sourcesOf } from './load.ts';
import { DEFAULT_STORAGE_PATH, tandemSchema } from './schema.ts';
import { storagePlace } from './storage-place.ts';

interface ReadVersion {
  readonly loaded: LoadedConfig;
  readonly version: FilesVersion<null>;
}

/** Reads `tandem.yaml` for a service. Flags, variables and the files of secrets are never part of its last good version. */
export class ConfigFile {
  readonly lastGood: LastGood<null>;
  readonly #sources: () => ConfigSources;
  #last: ReadVersion;

  /** @throws {CommandExit} 2 if the file is invalid, and no good version is known */
  constructor(sources: () => ConfigSources) {
    this.#sources = sources;
    const present = unreadVersion(null);
    try {
      this.#last = this.#read(present);
      this.lastGood = new LastGood('tandem', this.loaded.config.storage.path, this.loaded.file);
    } catch (error) {
      const { file, value, isOverridden } = peekConfig(tandemSchema, this.#sourcesOf(present), ['storage', 'path']);
      const written = typeof value === 'string' ? value : DEFAULT_STORAGE_PATH;
      this.lastGood = new LastGood('tandem', storagePlace(written, isOverridden ? undefined : file), file);
      this.#last = this.lastGood.fallBack(error, present.seen, ({ keys, seen }) => {
        // The same file may be named by another relative path now.
        const texts = new Map(Array.from(seen.texts.values(), (text) => [file ?? '', text]));
        return this.#read({ keys, seen: { ...seen, texts } });
      });
    }
  }

  /** The last valid configuration that was read. */
  get loaded(): LoadedConfig {
    return this.#last.loaded;
  }

  /** @throws {CommandExit} 2, listing every problem */
  reread(): LoadedConfig {
    this.#last = this.#read(unreadVersion(null));
    return this.loaded;
  }

  /** Keeps what was read last. A service that needs no disk does not get a folder for this. */
  accept(logger: Logger): void {
    const { loaded, version } = this.#last;
    if (loaded.file === undefined || !existsSync(loaded.config.storage.path)) return;
    const texts = new Map([...version.seen.texts].filter(([path]) => path === loaded.file));
    this.lastGood.accept({ ...version, seen: { ...version.seen, texts } }, logger);
  }

  #read(version: FilesVersion<null>): ReadVersion {
    return { loaded: loadServiceConfig(this.#sourcesOf(version)), version };
  }

  #sourcesOf({ seen }: FilesVersion<null>): ConfigSources {
    return { ...this.#sources(), readFile: (path) => readOnce(seen.texts, path, readTextFile) };
  }
}

/** Returns what a service runs with while its file is invalid, if a copy is known. */
export function lastGoodConfig(argv: readonly string[]): LoadedConfig | undefined {
  try {
    return new ConfigFile(() => sourcesOf(argv)).loaded;
  } catch {
    return undefined;
  }
}
