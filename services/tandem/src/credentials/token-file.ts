import { createHash, timingSafeEqual } from 'node:crypto';

import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError, TandemError } from '@tandem/runtime/errors';
import { type Logger } from '@tandem/runtime/telemetry';

import { signatureOf } from '../web-config/file-signature.ts';

/** What a token may be made of: whatever a header carries as one word. */
const TOKEN = /^[\u0021-\u007E]+$/u;

/**
 * Bearer tokens in a file, one a line: the one before holds beside the new one until all who send have that. Of the tokens
 * digests are kept.
 */
export class TokenFile {
  readonly #file: string;
  readonly #logger: Logger;
  #signature: string;
  #digests: readonly Buffer[];

  /** @throws {TandemError} `TANDEM_SERVER_CREDENTIALS` where the file cannot be read or has no token */
  constructor(file: string, logger: Logger) {
    this.#file = file;
    this.#logger = logger;
    this.#signature = signatureOf(file);
    this.#digests = read(file);
  }

  /** Whether a token with this digest is in the file, as it was read last. Takes as long for every digest that is not. */
  has(digest: Buffer): boolean {
    return this.#digests.some((known) => timingSafeEqual(known, digest));
  }

  /** Reads the file where it has changed; one that cannot be used changes nothing. @returns whether it has changed */
  refresh(): boolean {
    const signature = signatureOf(this.#file);
    if (signature === this.#signature) return false;
    this.#signature = signature;
    try {
      this.#digests = read(this.#file);
      this.#logger.info({ file: this.#file }, 'bearer tokens read again');
    } catch (error) {
      this.#logger.error({ file: this.#file, error }, 'bearer tokens cannot be used, those before stay');
    }
    return true;
  }
}

/** What a token is compared by. */
export function digestOf(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}

function read(file: string): readonly Buffer[] {
  const lines = textOf(file)
    .split('\n')
    .map((line) => line.trim());
  const odd = lines.findIndex((line) => line !== '' && !TOKEN.test(line));
  // The line itself may be a secret.
  if (odd !== -1) throw unusable(file, `line ${odd + 1} is no token: expected one word of ASCII`);
  const tokens = lines.filter((line) => line !== '');
  if (tokens.length === 0) throw unusable(file, 'it is empty');
  return tokens.map(digestOf);
}

function textOf(file: string): string {
  try {
    return readTextFile(file);
  } catch (error) {
    throw unusable(file, describeError(error));
  }
}

function unusable(file: string, problem: string): TandemError {
  return new TandemError('TANDEM_SERVER_CREDENTIALS', `cannot use "${file}" as bearer_token_file: ${problem}`);
}
