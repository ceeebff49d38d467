import { once } from 'node:events';
import { Socket } from 'node:net';

import type { TlsOptions } from '@tandem/runtime/http-client';
import { unlessAborted } from '@tandem/runtime/time';
import SMTPConnection, {
  type SMTPConnectionCustomAuthContext,
  type SMTPConnectionSendInfo,
} from 'nodemailer/lib/smtp-connection';

export interface SmtpTarget {
  readonly host: string;
  readonly port: number;
  /** Our name in `EHLO`. */
  readonly hello: string;
  readonly security: 'implicit' | 'starttls' | 'none';
  readonly tls: TlsOptions;
}

export interface Login {
  readonly mechanism: string;
  /** The user to act as. Only PLAIN has this. */
  readonly identity: string;
  readonly username: string;
  readonly password: string;
}

/**
 * Once connected, only the signal ends a wait. Giving up early would never reach a server that is slow to greet, and could deliver a
 * mail twice. Nodemailer subtracts wall-clock times from this, so it stays well below the largest delay of a timer.
 */
const NEVER_MS = 2 ** 30;
const QUIT_MS = 5000;

/** One connection to a mail server. Each step rejects as soon as the connection ends or the signal aborts. */
export class SmtpSession {
  /** We own the socket, so that names resolve as for every other receiver and an abort can close it at any point. */
  readonly #socket = new Socket();
  readonly #target: SmtpTarget;
  readonly #signal: AbortSignal;
  readonly #connection: SMTPConnection;
  #failStep: ((error: Error) => void) | undefined;

  constructor(target: SmtpTarget, signal: AbortSignal) {
    this.#target = target;
    this.#signal = signal;
    this.#connection = new SMTPConnection({
      connection: this.#socket,
      host: target.host,
      name: target.hello,
      secure: target.security === 'implicit',
      requireTLS: target.security === 'starttls',
      ignoreTLS: target.security === 'none',
      tls: target.tls,
      connectionTimeout: NEVER_MS,
      greetingTimeout: NEVER_MS,
      socketTimeout: NEVER_MS,
      customAuth: { PLAIN: logInPlain },
    });
    this.#socket.on('error', (error) => this.#failStep?.(error));
    this.#connection.on('error', (error: Error) => this.#failStep?.(error));
    // The step's own callback may follow in the same tick, with the server's reason.
    this.#connection.on('end', () =>
      queueMicrotask(() => this.#failStep?.(new Error('the server closed the connection'))),
    );
  }

  /** Connects, and returns the login mechanisms that the server offers, in its order. */
  async open(connectTimeoutMs = NEVER_MS): Promise<readonly string[]> {
    this.#signal.throwIfAborted();
    const giveUp = (): void => void this.#socket.destroy(new Error(`no connection within ${connectTimeoutMs} ms`));
    const timer = setTimeout(giveUp, connectTimeoutMs);
    this.#socket.connect(this.#target.port, this.#target.host);
    await once(this.#socket, 'connect', { signal: this.#signal }).finally(() => clearTimeout(timer));
    await this.#step((done) => this.#connection.connect(done));
    const offer = /^250[ -]AUTH[ =](.+)$/imu.exec(String(this.#connection.lastServerResponse));
    return offer?.[1]?.trim().toUpperCase().split(/\s+/u) ?? [];
  }

  async logIn({ mechanism: method, identity, username: user, password: pass }: Login): Promise<void> {
    await this.#step((done) => this.#connection.login({ method, user, pass, options: { identity } }, done));
  }

  /** Resolves once the server has accepted the message for at least one recipient. */
  send(from: string, to: readonly string[], message: string): Promise<SMTPConnectionSendInfo> {
    return this.#step((done) => this.#connection.send({ from, to: [...to] }, message, done));
  }

  /** Says goodbye in the background. The mail is delivered, whatever becomes of `QUIT`. */
  quit(): void {
    this.#failStep = undefined;
    const timer = setTimeout(() => this.destroy(), QUIT_MS).unref();
    this.#socket.unref().once('close', () => clearTimeout(timer));
    this.#connection.quit();
  }

  destroy(): void {
    this.#connection.close();
    this.#socket.destroy();
  }

  #step<T>(start: (done: (error?: Error | null, result?: T) => void) => void): Promise<T> {
    this.#signal.throwIfAborted();
    const step = new Promise<T>((resolve, reject) => {
      this.#failStep = reject;
      start((error, result) => (error ? reject(error) : resolve(result as T)));
    });
    return unlessAborted(step, this.#signal);
  }
}

/** The argument of `AUTH PLAIN`. */
export function plainToken(identity: string, username: string, password: string): string {
  return Buffer.from(`${identity}\0${username}\0${password}`).toString('base64');
}

/** Nodemailer's own PLAIN cannot send an identity. */
async function logInPlain(context: SMTPConnectionCustomAuthContext): Promise<void> {
  const { user, pass, options } = context.auth.credentials;
  const { response } = await context.sendCommand(`AUTH PLAIN ${plainToken(String(options?.['identity']), user, pass)}`);
  if (!response.startsWith('235')) throw new Error('Invalid login');
}
