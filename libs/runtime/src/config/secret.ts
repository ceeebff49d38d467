import { inspect } from 'node:util';

export const MASK = '<secret>';

/** A value that always prints as `<secret>`. Call `reveal` only to pass it to a driver. */
export class Secret {
  readonly #value: string;

  constructor(value: string) {
    this.#value = value;
  }

  reveal(): string {
    return this.#value;
  }

  toString(): string {
    return MASK;
  }

  toJSON(): string {
    return this.toString();
  }

  [Symbol.toPrimitive](): string {
    return this.toString();
  }

  [inspect.custom](): string {
    return this.toString();
  }
}

/** A URL that may contain a password. It prints as `redis://user:<secret>@host:6379`. */
export class SecretUrl extends Secret {
  override toString(): string {
    return maskUrl(this.reveal());
  }
}

/** A path segment of at least 20 characters that mixes letters and digits may be a token. */
const PATH_TOKEN = /(?<=\/)(?=[^/]*\d)(?=[^/]*[a-z])[^/]{20,}/giu;
const QUERY_VALUE = /([\w.-]+=(?=[^=&]))?([^&]+)/gu;
/** URL parsers accept leading spaces and any number of slashes. */
const URL_PARTS =
  /^(?<scheme>[^:]*:[/\\]*)(?:(?<user>[^/?#]*)@)?(?<host>[^/?#]*)(?<path>[^?#]*)(?<mark>.?)(?<query>.*)$/su;

/** Masks a URL's password, a user name without a password (often a token), tokens in its path, and all query values. */
export function maskUrl(url: string): string {
  const parts = URL_PARTS.exec(url)?.groups;
  if (parts === undefined) return MASK;
  const { scheme = '', user, host = '', path = '', mark = '', query = '' } = parts;
  const credentials = user === undefined ? '' : `${user.slice(0, user.indexOf(':') + 1)}${MASK}@`;
  const rest = path.replaceAll(PATH_TOKEN, MASK) + mark + query.replaceAll(QUERY_VALUE, `$1${MASK}`);
  return scheme + credentials + host + rest;
}

/** Returns the parts of a URL's path and query that {@link maskUrl} hides, as they are sent. */
export function tokensIn({ pathname, search }: URL): readonly string[] {
  const values = Array.from(search.slice(1).matchAll(QUERY_VALUE), ([, , value = '']) => value);
  return [...(pathname.match(PATH_TOKEN) ?? []), ...values];
}
