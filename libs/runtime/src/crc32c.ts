import zlib from 'node:zlib';

/** Returns the CRC-32C of `data`, which continues the checksum `previous`. */
type Crc32c = (data: Uint8Array | string, previous?: number) => number;

/** Node.js 26.15 has this function, but `@types/node` does not declare it yet. */
export const { crc32c } = zlib as unknown as { readonly crc32c: Crc32c };
