import protocol from 'kafkajs/src/protocol/error.js';

import { LogError, type LogErrorReason } from '../../log-error.ts';

/** An error code in a broker's response. */
export class BrokerError extends Error {
  override readonly name = 'BrokerError';
  /** Kafka's name for the error, such as `NOT_LEADER_FOR_PARTITION`. */
  readonly type: string;
  readonly code: number;
  /** Whether the same request may succeed later, or elsewhere. */
  readonly transient: boolean;

  constructor(code: number) {
    const known = CODES.get(code);
    super(known?.message ?? `error code ${code}`);
    this.code = code;
    this.type = known?.type ?? `CODE_${code}`;
    this.transient = known?.retriable ?? false;
  }
}

/** A token was unavailable or rejected. Requests retry in both cases, because the next token may work. */
export class LoginError extends Error {
  override readonly name = 'LoginError';
  readonly reason: 'misconfigured' | 'unavailable';

  constructor(reason: LoginError['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Error codes that kafkajs lacks or describes poorly. */
const EXTRA_CODES = [
  {
    code: 29,
    type: 'TOPIC_AUTHORIZATION_FAILED',
    message: 'Not authorized: a topic ACL is missing',
    retriable: false,
  },
  {
    code: 30,
    type: 'GROUP_AUTHORIZATION_FAILED',
    message: 'Not authorized: a group ACL is missing',
    retriable: false,
  },
  { code: 89, type: 'THROTTLING_QUOTA_EXCEEDED', message: 'The throttling quota was exceeded', retriable: true },
  { code: 90, type: 'PRODUCER_FENCED', message: 'A newer producer has the same transactional id', retriable: false },
  { code: 100, type: 'UNKNOWN_TOPIC_ID', message: 'The broker does not know this topic ID', retriable: true },
  { code: 103, type: 'INCONSISTENT_TOPIC_ID', message: 'The broker has another ID for this topic', retriable: true },
  {
    code: 106,
    type: 'FETCH_SESSION_TOPIC_ID_ERROR',
    message: 'The fetch session has other topic IDs',
    retriable: true,
  },
  { code: 122, type: 'SHARE_SESSION_NOT_FOUND', message: 'The share session is gone', retriable: true },
  { code: 123, type: 'INVALID_SHARE_SESSION_EPOCH', message: 'The share session is outdated', retriable: true },
  { code: 133, type: 'SHARE_SESSION_LIMIT_REACHED', message: 'There are too many share sessions', retriable: true },
] as const;

const CODES = new Map([...protocol.errorCodes, ...EXTRA_CODES].map((known) => [known.code, known]));

export function expectOk(code: number): void {
  if (code !== 0) throw new BrokerError(code);
}

const REASONS: Readonly<Record<string, LogErrorReason>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 'unknown-topic',
  INVALID_TOPIC_EXCEPTION: 'unknown-topic',
  MESSAGE_TOO_LARGE: 'too-large',
  RECORD_LIST_TOO_LARGE: 'too-large',
  INVALID_PRODUCER_EPOCH: 'fenced',
  PRODUCER_FENCED: 'fenced',
  INVALID_PRODUCER_ID_MAPPING: 'fenced',
  INVALID_TXN_STATE: 'fenced',
  TRANSACTION_COORDINATOR_FENCED: 'fenced',
  TOPIC_AUTHORIZATION_FAILED: 'misconfigured',
  GROUP_AUTHORIZATION_FAILED: 'misconfigured',
  CLUSTER_AUTHORIZATION_FAILED: 'misconfigured',
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'misconfigured',
  SASL_AUTHENTICATION_FAILED: 'misconfigured',
  UNSUPPORTED_SASL_MECHANISM: 'misconfigured',
  UNSUPPORTED_VERSION: 'misconfigured',
  INCONSISTENT_GROUP_PROTOCOL: 'misconfigured',
  INVALID_SESSION_TIMEOUT: 'misconfigured',
  INVALID_TRANSACTION_TIMEOUT: 'misconfigured',
  INVALID_REPLICATION_FACTOR: 'misconfigured',
  INVALID_PARTITIONS: 'misconfigured',
  INVALID_CONFIG: 'misconfigured',
  POLICY_VIOLATION: 'misconfigured',
  KAFKA_STORAGE_ERROR: 'unavailable',
};

/** Matches the Node and OpenSSL codes for certificate and handshake failures. */
const TLS_CODE = /^(CERT_|ERR_TLS|ERR_SSL|ERR_OSSL|UNABLE_TO_|DEPTH_ZERO|SELF_SIGNED)/;

/** Of those, these say that the peer is in trouble or has hung up, and nothing about our settings. */
const PASSING_TLS_CODE = /INTERNAL_ERROR|USER_CANCELLED|UNEXPECTED_EOF|HANDSHAKE_TIMEOUT/;

/** How Kafka, Amazon MSK, Confluent Cloud and kafkajs word a login that is wrong. */
const WRONG_LOGIN = [
  /\b(invalid|insufficient)[ _]/iu,
  /denied|unauthori[sz]ed|not authori[sz]ed|expired|verification failed/iu,
  /not specified|not supported|less than the minimum/iu,
  /authentication failed\.?$/iu,
];

/**
 * Judges a failed login by its text, because brokers have one error code for a wrong password and for their own
 * trouble, such as "Too many connects". An unknown text counts as an outage: that is retried and logged, whereas a
 * wrong login ends a start.
 */
export function reasonOfRefusal(text: string): LoginError['reason'] {
  return WRONG_LOGIN.some((wording) => wording.test(text)) ? 'misconfigured' : 'unavailable';
}

/** Converts any error to a LogError with the message `cannot <action>: <cause>`. */
export function asLogError(error: unknown, action: string): LogError {
  if (error instanceof LogError) return error;
  const cause = error instanceof Error ? error : new Error(String(error));
  return new LogError(reasonOf(cause), `cannot ${action}: ${cause.message}${adviceOn(cause)}`, { cause });
}

/** These errors say nothing about the setting that has caused them. They are matched by their code and text. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^(?:UNABLE_TO_|DEPTH_ZERO|SELF_SIGNED)/u, 'a private authority needs ca_file'],
  [/^ERR_SSL_\w*(?:BAD_CERTIFICATE|CERTIFICATE_REQUIRED)/u, 'the broker wants a cert_file that it trusts'],
  [/ Closed connection$/u, 'if this lasts, check whether the listener needs TLS or SASL'],
  [/ current SASL state$/u, 'if this lasts, the listener has no SASL: remove sasl, or choose another port'],
];

function adviceOn({ code = '', message }: NodeJS.ErrnoException): string {
  const [, advice] = ADVICE.find(([sign]) => sign.test(`${code} ${message}`)) ?? [];
  return advice === undefined ? '' : ` (${advice})`;
}

export function isFailedLogin(error: unknown): boolean {
  return error instanceof LoginError || (error instanceof Error && error.name === 'KafkaJSSASLAuthenticationError');
}

function reasonOf(error: Error): LogErrorReason {
  if (error instanceof BrokerError) return REASONS[error.type] ?? 'unavailable';
  if (error instanceof LoginError) return error.reason;
  if ('type' in error && error.type === 'UNSUPPORTED_SASL_MECHANISM') return 'misconfigured';
  // kafkajs keeps only the text of whatever fails during a login, even of a lost connection.
  if (isFailedLogin(error)) return reasonOfRefusal(error.message);
  const { code = '' } = error as NodeJS.ErrnoException;
  return TLS_CODE.test(code) && !PASSING_TLS_CODE.test(code) ? 'misconfigured' : 'unavailable';
}

/**
 * Reports whether a retry may succeed. "Unknown topic" from one broker is transient, because brokers learn of topics
 * and leadership at different times. Only the metadata decides whether a topic exists.
 */
export function isTransient(error: unknown): boolean {
  if (error instanceof BrokerError) return error.transient;
  return error instanceof LogError ? error.retryable : true;
}
