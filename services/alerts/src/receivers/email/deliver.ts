import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';

import type { Notification } from '@tandem/alertmanager';
import { oneLine, type TlsMaterial } from '@tandem/runtime/http-client';
import type { SMTPConnectionSendInfo, SMTPError } from 'nodemailer/lib/smtp-connection';

import type { Attempt } from '../common/attempt.ts';
import type { ConfigOf, Delivery } from '../common/receiver-type.ts';
import { describeCause, PartialDelivery, SendError } from '../common/send-error.ts';
import type { Mail } from './message.ts';
import { formatMail } from './mime.ts';
import { type Login, plainToken, SmtpSession, type SmtpTarget } from './smtp-session.ts';

/** What a retry needs to know about the earlier attempts of its notification. */
interface Progress {
  readonly messageId: string;
  /** The recipients who do not have the mail yet. */
  pending: readonly string[];
}

export interface EmailState {
  readonly port: number;
  readonly tls: TlsMaterial;
  readonly progress: WeakMap<Notification, Progress>;
}

type EmailAttempt = Attempt<ConfigOf<'email'>, EmailState>;

const IMPLICIT_TLS_PORT = 465;
const LOOPBACK: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1']);
const SECRET_KEYS = new Map<string, 'auth_password' | 'auth_secret'>([
  ['PLAIN', 'auth_password'],
  ['LOGIN', 'auth_password'],
  ['CRAM-MD5', 'auth_secret'],
]);

/** Sends a mail to the recipients who lack it. One unknown address does not keep it from the others. */
export async function deliver(mail: Mail, attempt: EmailAttempt): Promise<Delivery> {
  const { state, renderer, context } = attempt;
  const progress = state.progress.get(renderer.original) ?? {
    messageId: `<${randomUUID()}@${hostname()}>`,
    pending: mail.to,
  };
  state.progress.set(renderer.original, progress);
  const headers = new Map([['Message-Id', progress.messageId], ...datedHeaders(attempt), ...mail.headers]);
  const { response, rejectedErrors = [] } = await transmit({ ...mail, headers, to: progress.pending }, attempt);

  const printable = (text: string): string => oneLine(context.redactor.redact(text));
  const refusals = rejectedErrors.map((error) => `${error.recipient ?? ''} was refused: ${error.response ?? ''}`);
  for (const refusal of refusals) renderer.warn(printable(refusal));
  progress.pending = rejectedErrors.flatMap(({ permanent, recipient = '' }) => (permanent ? [] : [recipient]));
  if (progress.pending.length > 0) throw new PartialDelivery(refusals.join('; '));
  return { answer: printable([response, ...refusals].join('; ')) };
}

/** A thread hangs on a message that does not exist. Its id is Alertmanager's, so threads survive a migration. */
function datedHeaders({ config: { threading }, context, renderer }: EmailAttempt): (readonly [string, string])[] {
  const now = new Date(context.now());
  const date = ['Date', now.toUTCString().replace('GMT', '+0000')] as const;
  if (!threading.enabled) return [date];
  const localDay = new Date(now.getTime() - now.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
  const root = `<alert-${renderer.groupHash.slice(0, 16)}-${threading.thread_by_date === 'none' ? '' : localDay}@alertmanager>`;
  return [date, ['References', root], ['In-Reply-To', root]];
}

async function transmit(mail: Mail, attempt: EmailAttempt): Promise<SMTPConnectionSendInfo> {
  const target = targetOf(attempt);
  const session = new SmtpSession(target, attempt.signal);
  try {
    const mechanisms = await session.open(attempt.context.connectTimeoutMs);
    if (attempt.config.auth_username !== '' && mechanisms.length > 0) {
      await session.logIn(chooseLogin(mechanisms, target, attempt));
    }
    const result = await session.send(mail.from, mail.to, formatMail(mail, attempt.config.headers));
    session.quit();
    return result;
  } catch (error) {
    session.destroy();
    if (attempt.signal.aborted) throw error;
    const hint = (error as SMTPError).command === 'STARTTLS' ? ' (require_tls is on)' : '';
    // Like Alertmanager, we retry even a 5xx reply.
    throw new SendError(
      'retry',
      'other',
      `cannot send mail through ${target.host}:${target.port}: ${describeCause(error)}${hint}`,
    );
  }
}

function targetOf({ config, state: { port, tls } }: EmailAttempt): SmtpTarget {
  const explicit = config.require_tls === false ? 'none' : 'starttls';
  const security = (config.force_implicit_tls ?? port === IMPLICIT_TLS_PORT) ? 'implicit' : explicit;
  const target = {
    host: config.smarthost.host || 'localhost',
    port,
    hello: config.hello || 'localhost',
    security,
  } as const;
  try {
    return { ...target, tls: security === 'none' ? {} : tls.read() };
  } catch (error) {
    throw new SendError('failed', 'fileReadError', `cannot read tls_config: ${describeCause(error)}`);
  }
}

/** Picks the first of the server's mechanisms for which a secret is configured. */
function chooseLogin(mechanisms: readonly string[], target: SmtpTarget, attempt: EmailAttempt): Login {
  const { auth_identity: identity, auth_username: username } = attempt.config;
  for (const mechanism of mechanisms) {
    const key = SECRET_KEYS.get(mechanism);
    const password = key === undefined ? '' : attempt.secret(key);
    if (password === '') continue;
    if (mechanism === 'PLAIN' && target.security === 'none' && !LOOPBACK.has(target.host)) {
      throw new Error('PLAIN would send the password unencrypted: turn require_tls on');
    }
    // A server may quote the command that it rejects.
    attempt.hide(
      mechanism === 'PLAIN' ? plainToken(identity, username, password) : Buffer.from(password).toString('base64'),
    );
    return { mechanism, identity, username, password };
  }
  throw new Error(
    `the server offers ${mechanisms.join(', ')}; PLAIN and LOGIN need auth_password, and CRAM-MD5 needs auth_secret`,
  );
}
