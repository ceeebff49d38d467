import type { TandemConfig } from './schema.ts';

/** A `rediss://` URL switches TLS on, as `tls.enabled` does. */
export function usesTls({ url, tls }: TandemConfig['lease']['redis']): boolean {
  return tls.enabled || /^rediss:/iu.test(url?.reveal() ?? '');
}
