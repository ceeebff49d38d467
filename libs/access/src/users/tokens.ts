import { setImmediate } from 'node:timers/promises';

import type { Credential } from './credentials.ts';
import { digestOf, followTokens, type TokenFile } from './token-file.ts';

/** Looking at this many files takes a fraction of a millisecond. */
const FILES_PER_TURN = 20;

interface WatchedTokens {
  readonly credential: Credential;
  readonly file: TokenFile;
  /** As they were at the last refresh. */
  digests: readonly string[];
}

/** The bearer tokens of all tenants. A known token costs the same however many there are. */
export class Tokens {
  readonly #sources: readonly WatchedTokens[];
  /** By digest. It is built again after a file has changed. */
  #index: ReadonlyMap<string, readonly WatchedTokens[]> | undefined;
  #lastSweep: Promise<void> = Promise.resolve();
  #nextSweep: Promise<void> | undefined;

  /** @throws {TandemError} `TANDEM_SERVER_CREDENTIALS` if a token file is invalid */
  constructor(credentials: readonly Credential[]) {
    this.#sources = credentials.flatMap((credential) => {
      if (credential.bearer_token_file === undefined) return [];
      const file = followTokens(credential.bearer_token_file);
      return [{ credential, file, digests: file.current() }];
    });
  }

  get files(): readonly TokenFile[] {
    return this.#sources.map(({ file }) => file);
  }

  /** A known token refreshes only its own files. An unknown token waits until all of them are refreshed. */
  async credentialsOf(token: string): Promise<readonly Credential[]> {
    const digest = digestOf(token);
    const known = this.#sourcesOf(digest);
    if (known.length === 0 || known.some((source) => this.#refresh(source))) await this.#sweepSoon();
    return this.#sourcesOf(digest).map(({ credential }) => credential);
  }

  #sourcesOf(digest: string): readonly WatchedTokens[] {
    this.#index ??= indexOf(this.#sources);
    return this.#index.get(digest) ?? [];
  }

  /** Returns whether its tokens have changed. */
  #refresh(source: WatchedTokens): boolean {
    const digests = source.file.current();
    if (digests === source.digests) return false;
    source.digests = digests;
    this.#index = undefined;
    return true;
  }

  /** Requests share one sweep, so that wrong tokens add no work. One that has begun may have missed a change. */
  #sweepSoon(): Promise<void> {
    this.#nextSweep ??= this.#lastSweep.then(() => this.#sweep());
    this.#lastSweep = this.#nextSweep;
    return this.#nextSweep;
  }

  async #sweep(): Promise<void> {
    this.#nextSweep = undefined;
    for (const [position, source] of this.#sources.entries()) {
      this.#refresh(source);
      if ((position + 1) % FILES_PER_TURN === 0) await setImmediate();
    }
  }
}

function indexOf(sources: readonly WatchedTokens[]): ReadonlyMap<string, readonly WatchedTokens[]> {
  const index = new Map<string, readonly WatchedTokens[]>();
  for (const source of sources) {
    for (const digest of source.digests) index.set(digest, [...(index.get(digest) ?? []), source]);
  }
  return index;
}
