import { createHash } from 'node:crypto';
import tls, { type ConnectionOptions, type SecureContext } from 'node:tls';

import { FollowedFiles } from '../secret-files/index.ts';
import { type Environment, trustedCertificates, trustedPaths } from './certificates.ts';

/** The options that Node builds a client's context from, apart from `ca`. */
const CONTEXT_OPTIONS = [
  'cert',
  'key',
  'passphrase',
  'pfx',
  'crl',
  'ciphers',
  'ecdhCurve',
  'sigalgs',
  'minVersion',
  'maxVersion',
  'secureOptions',
  'secureProtocol',
  'sessionTimeout',
  'allowPartialTrustChain',
];
/** A client certificate has a context of its own, and gets another with each renewal. */
const MAX_CONTEXTS = 32;

/**
 * Returns a function that makes a TLS client trust the system's certificates too, unless it names its own authorities.
 * Nothing is read before the first such connection, and they are read again when they have changed.
 */
export function systemTrust(env: Environment = process.env): (options: ConnectionOptions) => ConnectionOptions {
  const contextFor = contextCache(env);
  return (options) =>
    Boolean(options.ca) || options.secureContext !== undefined || options.rejectUnauthorized === false
      ? options
      : { ...options, secureContext: contextFor(options) };
}

/** Building a context parses every trusted certificate, which is too slow to do for each connection. */
function contextCache(env: Environment): (options: ConnectionOptions) => SecureContext {
  const contexts = new Map<string, SecureContext>();
  const trusted = new FollowedFiles({
    paths: trustedPaths(env),
    read: () => trustedCertificates(tls.getCACertificates(), env),
  });
  let ca: string[] | undefined;
  return (options) => {
    const values = CONTEXT_OPTIONS.map((name): unknown => Reflect.get(options, name));
    const key = createHash('sha256').update(JSON.stringify(values)).digest('base64');
    const current = trusted.current();
    if (current !== ca) contexts.clear();
    ca = current;
    const context = contexts.get(key) ?? tls.createSecureContext({ ...options, ca });
    contexts.delete(key);
    contexts.set(key, context);
    const [leastRecent = ''] = contexts.keys();
    if (contexts.size > MAX_CONTEXTS) contexts.delete(leastRecent);
    return context;
  };
}
