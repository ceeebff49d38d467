import { ERROR_CATALOGUE, type ErrorCategory, isErrorCode } from './catalogue.ts';
import { causeOf, MAX_DEPTH } from './describe-error.ts';

/** A low-cardinality metric label for an error: a catalogue category or a kind of system error. */
export type ErrorClass = ErrorCategory | 'timeout' | 'network' | 'storage' | 'aborted' | 'unknown';

const NETWORK = [
  'ECONNREFUSED',
  'ECONNRESET',
  'ECONNABORTED',
  'EPIPE',
  'EHOSTUNREACH',
  'EHOSTDOWN',
  'ENETUNREACH',
  'ENETDOWN',
  'ENOTFOUND',
  'EAI_AGAIN',
  'EAI_FAIL',
  'EADDRINUSE',
  'EADDRNOTAVAIL',
  'ENOTCONN',
  'UND_ERR_SOCKET',
  'UND_ERR_CLOSED',
  'UND_ERR_DESTROYED',
];
const TIMEOUT = [
  'ETIMEDOUT',
  'ESOCKETTIMEDOUT',
  'UND_ERR_CONNECT_TIMEOUT',
  'UND_ERR_HEADERS_TIMEOUT',
  'UND_ERR_BODY_TIMEOUT',
];
const STORAGE = ['ENOSPC', 'EDQUOT', 'EROFS', 'EIO', 'ENOENT', 'EACCES', 'EPERM', 'EMFILE', 'ENFILE', 'EISDIR'];
const ABORTED = ['ABORT_ERR', 'ERR_CANCELED', 'UND_ERR_ABORTED', 'ERR_STREAM_PREMATURE_CLOSE'];

const BY_CODE: ReadonlyMap<string, ErrorClass> = new Map<string, ErrorClass>([
  ...NETWORK.map((code) => [code, 'network'] as const),
  ...TIMEOUT.map((code) => [code, 'timeout'] as const),
  ...STORAGE.map((code) => [code, 'storage'] as const),
  ...ABORTED.map((code) => [code, 'aborted'] as const),
]);

/**
 * Maps any thrown value to a low-cardinality label, and never throws. It looks for a catalogue code, a system or
 * client code, or the name of an abort or timeout, first on the error and then on its causes. The checks are
 * structural, so they work for errors from any layer and from duplicated packages.
 */
export function classify(error: unknown): ErrorClass {
  let current = error;
  let retryable = false;
  for (let depth = 0; depth < MAX_DEPTH && typeof current === 'object' && current !== null; depth++) {
    const errorClass = classifyOne(current);
    if (errorClass !== undefined) return errorClass;
    retryable ||= read(current, 'retryable') === true || read(current, 'retriable') === true;
    current = causeOf(current);
  }
  return retryable ? 'unavailable' : 'unknown';
}

/** Checks whether an error came before there was a connection, so that the other side has seen nothing. */
export function isConnectError(error: unknown): boolean {
  let current = error;
  for (let depth = 0; depth < MAX_DEPTH && typeof current === 'object' && current !== null; depth++) {
    const call = read(current, 'syscall');
    if (call === 'connect' || call === 'getaddrinfo') return true;
    current = causeOf(current);
  }
  return false;
}

function classifyOne(error: object): ErrorClass | undefined {
  const code = read(error, 'code');
  if (isErrorCode(code)) return ERROR_CATALOGUE[code].category;
  const known = typeof code === 'string' ? BY_CODE.get(code) : undefined;
  if (known !== undefined) return known;
  const name = read(error, 'name');
  if (name === 'AbortError') return 'aborted';
  if (typeof name === 'string' && /Timeout(?:Error)?$/u.test(name)) return 'timeout';
  return undefined;
}

/** Reads a property, treating a getter that throws as absent. */
function read(value: object, property: string): unknown {
  try {
    return Reflect.get(value, property);
  } catch {
    return undefined;
  }
}
