import xxhash from 'xxhash-wasm';

const hasher = await xxhash();

export function hashOfBytes(bytes: Uint8Array): bigint {
  return hasher.h64Raw(bytes);
}

/** Returns the XXH64 (seed 0) of a string's UTF-8 bytes. */
export function hashOfText(text: string): bigint {
  return hasher.h64(text);
}
