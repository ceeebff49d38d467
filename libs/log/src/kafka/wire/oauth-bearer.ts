import { withTimeout } from '@tandem/runtime/time';

import { messageOf } from '../../log-error.ts';
import { LoginError, reasonOfRefusal } from './errors.ts';

/** Supplies a token for every login, so it should cache. */
export interface TokenSource {
  /** Names the source in errors. */
  readonly name: string;
  /** A failure counts as an outage, unless the error has `retryable: false`. Its message must not contain secrets. */
  token(): Promise<string>;
  /** Called when a broker rejects a token. */
  rejected?(token: string): void;
  /** Called when the log closes. */
  close?(): Promise<void>;
}

export interface BearerSasl {
  readonly mechanism: 'OAUTHBEARER';
  readonly tokens: TokenSource;
  /** SASL extensions (KIP-342). */
  readonly extensions?: Readonly<Record<string, string>> | undefined;
}

/** kafkajs' function for one SaslAuthenticate round trip. Both messages start with their length. */
type SaslAuthenticate = (codec: {
  readonly request: { encode(): Buffer };
  readonly response: { decode(bytes: Buffer): Buffer; parse(bytes: Buffer): string };
}) => Promise<string>;

const SEPARATOR = '\u0001';
const LENGTH_BYTES = 4;
const TOKEN = /^[!-~]+$/u;

/**
 * The OAUTHBEARER login (RFC 7628) of one connection, as a custom kafkajs mechanism. Brokers reject a token with a
 * challenge rather than an error code, which the mechanism built into kafkajs mistakes for success.
 */
export class BearerLogin {
  readonly mechanism = 'OAUTHBEARER';
  readonly #sasl: BearerSasl;
  #token = '';

  constructor(sasl: BearerSasl) {
    this.#sasl = sasl;
  }

  /** Gets the token for the next login. This is a separate step so that a slow source is not blamed on the broker. */
  async prepare(timeoutMs: number): Promise<void> {
    const { tokens } = this.#sasl;
    try {
      this.#token = await withTimeout(tokens.token(), timeoutMs, () =>
        Promise.reject(new Error(`no token within ${timeoutMs} ms`)),
      );
    } catch (error) {
      const isLasting = error instanceof Error && 'retryable' in error && error.retryable === false;
      throw new LoginError(isLasting ? 'misconfigured' : 'unavailable', `${tokens.name}: ${messageOf(error)}`);
    }
    if (!TOKEN.test(this.#token))
      throw new LoginError('misconfigured', `${tokens.name}: expected only a token, in ASCII and without spaces`);
  }

  /** Called by kafkajs for each login. */
  authenticationProvider({ saslAuthenticate }: { readonly saslAuthenticate: SaslAuthenticate }): object {
    return { authenticate: () => this.#authenticate(saslAuthenticate) };
  }

  async #authenticate(send: SaslAuthenticate): Promise<void> {
    const { tokens, extensions = {} } = this.#sasl;
    const pairs = Object.entries(extensions).map(([key, value]) => `${key}=${value}`);
    const rejection = await rejectionOf(send, ['n,,', `auth=Bearer ${this.#token}`, ...pairs, '', ''].join(SEPARATOR));
    if (rejection === undefined) return;
    const reason = rejection.replaceAll(this.#token, '<secret>');
    if (reasonOfRefusal(reason) === 'unavailable')
      throw new LoginError('unavailable', `the broker takes no login for now: ${reason}`);
    tokens.rejected?.(this.#token);
    throw new LoginError('misconfigured', `the broker rejected the token from ${tokens.name}: ${reason}`);
  }
}

/** Sends the login message, and returns the broker's reason if it is rejected. */
async function rejectionOf(send: SaslAuthenticate, message: string): Promise<string | undefined> {
  try {
    const challenge = await exchange(send, message);
    if (challenge === '') return undefined;
    // The client must acknowledge the challenge, after which the broker fails the login.
    await exchange(send, SEPARATOR).catch(() => undefined);
    return challenge;
  } catch (error) {
    if (error instanceof Error && 'type' in error && error.type === 'SASL_AUTHENTICATION_FAILED') return error.message;
    throw error;
  }
}

function exchange(send: SaslAuthenticate, message: string): Promise<string> {
  const request = Buffer.concat([Buffer.alloc(LENGTH_BYTES), Buffer.from(message)]);
  request.writeInt32BE(request.length - LENGTH_BYTES);
  return send({
    request: { encode: () => request },
    response: { decode: (bytes) => bytes.subarray(LENGTH_BYTES), parse: String },
  });
}
