// Node reads extra certificates at each of some hundred starts, though only npm talks to anything but the loopback.
const PARKED = 'REGISTRY_CA_CERTS';

/** Returns the variables that keep `NODE_EXTRA_CA_CERTS` from the tests' processes. */
export function withoutExtraCertificates(): NodeJS.ProcessEnv {
  return { [PARKED]: withExtraCertificates().NODE_EXTRA_CA_CERTS, NODE_EXTRA_CA_CERTS: undefined };
}

/** Returns the variable that npm needs to trust a registry with a private certificate authority. */
export function withExtraCertificates(): { readonly NODE_EXTRA_CA_CERTS: string | undefined } {
  return { NODE_EXTRA_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'] ?? process.env[PARKED] };
}
