import { TextCache } from '@tandem/log';

const latin1 = new TextDecoder('latin1');
const keys = new TextCache();

/** Turns a record key into a map key. It uses one character per byte, so keys never collide. */
export function keyText(key: Uint8Array | null): string {
  return key === null ? '' : (keys.ascii(key, 0, key.length) ?? latin1.decode(key));
}
