import { isIP } from 'node:net';
import { checkServerIdentity, type ConnectionOptions } from 'node:tls';

/**
 * Names the server in the handshake, which `tls.connect` leaves to its caller. The name is the configured one, or else
 * the host. An IP address may not be sent (RFC 6066), so it is only looked for in the certificate.
 */
export function withServerName(options: ConnectionOptions, host: string | undefined): ConnectionOptions {
  const configured = options.servername ?? '';
  const name = (configured === '' ? (host ?? '') : configured).replace(/^\[(.*)\]$/u, '$1').replace(/\.$/u, '');
  if (isIP(name) === 0) return { ...options, servername: name };
  const check = options.checkServerIdentity ?? checkServerIdentity;
  return { ...options, servername: '', checkServerIdentity: (_host, certificate) => check(name, certificate) };
}
