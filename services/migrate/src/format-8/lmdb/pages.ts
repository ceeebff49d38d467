import { closeSync, fstatSync, openSync } from 'node:fs';

import { READ_RETRY_MS, readAt, ReadFailed } from '@tandem/log/embedded/journal';

// The layout is that of LMDB's data version 2 on a 64-bit little-endian machine. Every page begins with:
//   u64 its own number, u64 the transaction that wrote it, u16 unused, u16 kind, u16 bytes of node pointers, u16 free end
// A node is: u32 size of the value (in a branch: the child page), u16 flags, u16 size of the key, key, value.
export const HEADER = { transaction: 8, kind: 18, pointerBytes: 20, freeEnd: 22, bytes: 24 } as const;
export const KIND = { branch: 1, leaf: 2, overflow: 4, meta: 8 } as const;
export const NODE = { flags: 4, keyBytes: 6, bytes: 8, isOverflow: 1, isTable: 2 } as const;
export const TABLE = { depth: 6, leaves: 16, rows: 32, root: 40, bytes: 48 } as const;
export const META = {
  magic: 24,
  version: 28,
  mapBytes: 40,
  free: 48,
  main: 96,
  lastPage: 144,
  transaction: 152,
} as const;
export const MAGIC = 0xbeefc0de;
export const VERSION = 2;

const META_BYTES = 160;
/** A value on overflow pages is referred to by its first page, the transaction that wrote it and its page count. */
const REFERENCE_BYTES = 24;
/** LMDB takes the page size of the machine that created the file. */
const PAGE_SIZES = [4096, 8192, 16_384, 32_768, 65_536] as const;

export interface PageNode {
  readonly key: Buffer;
  /** The size of the value, or the child page in a branch. */
  readonly size: number;
  readonly flags: number;
  /** The value, or the reference to its overflow pages. */
  readonly data: Buffer;
  /** Where `data` lies in its page. */
  readonly dataAt: number;
  readonly page: number;
  readonly transaction: number;
}

export interface TreePage {
  readonly isLeaf: boolean;
  /** The nodes in the order of their keys. A damaged one is `undefined`. */
  readonly nodes: readonly (PageNode | undefined)[];
}

export function readNumber(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}

/** Reads single pages of an LMDB file. Nothing in the file is trusted: what is not well formed is `undefined`. */
export class Pages {
  readonly fileBytes: number;
  readonly pageBytes: number;
  readonly #file: number;

  constructor(path: string) {
    this.#file = openSync(path, 'r');
    this.fileBytes = fstatSync(this.#file).size;
    this.pageBytes = this.#findPageSize();
  }

  get count(): number {
    return Math.floor(this.fileBytes / this.pageBytes);
  }

  /** Returns the transaction of meta page 0 or 1, and its description of the table that lists all tables. */
  meta(page: number): { readonly transaction: number; readonly main: Buffer } | undefined {
    const bytes = this.#read(page * this.pageBytes, META_BYTES);
    if (bytes?.readUInt32LE(META.magic) !== MAGIC || bytes.readUInt16LE(META.version) !== VERSION) return undefined;
    return { transaction: readNumber(bytes, META.transaction), main: bytes.subarray(META.main, META.lastPage) };
  }

  tree(page: number): TreePage | undefined {
    const bytes = this.#read(page * this.pageBytes, this.pageBytes);
    const kind = bytes && kindOf(bytes, page);
    if (bytes === undefined || (kind !== KIND.leaf && kind !== KIND.branch)) return undefined;
    const length = bytes.readUInt16LE(HEADER.pointerBytes) >> 1;
    if (length === 0 || HEADER.bytes + length * (2 + NODE.bytes) > bytes.length) return undefined;
    const isLeaf = kind === KIND.leaf;
    const nodes = Array.from({ length }, (_, index) => nodeAt(bytes, page, index, isLeaf));
    // Of two keys that are out of order, either may be the damaged one. A branch does not use its first key.
    const isOrdered = (index: number): boolean => {
      const before = isLeaf || index > 1 ? nodes[index - 1] : undefined;
      const node = nodes[index];
      return before === undefined || node === undefined || before.key.compare(node.key) < 0;
    };
    return { isLeaf, nodes: nodes.map((node, at) => (isOrdered(at) && isOrdered(at + 1) ? node : undefined)) };
  }

  /**
   * Returns a leaf's value.
   *
   * @param mayBeFreed whether the node was found outside the tree, so that its overflow pages may have been used again
   */
  value(node: PageNode, mayBeFreed: boolean): Buffer | undefined {
    if (node.flags !== NODE.isOverflow) return node.data;
    const first = readNumber(node.data, 0);
    const size = HEADER.bytes + node.size;
    if (size > readNumber(node.data, 16) * this.pageBytes) return undefined;
    const bytes = this.#read(first * this.pageBytes, size);
    if (bytes === undefined || kindOf(bytes, first) !== KIND.overflow) return undefined;
    if (!mayBeFreed) return bytes.subarray(HEADER.bytes);
    if (readNumber(bytes, HEADER.transaction) !== readNumber(node.data, 8)) return undefined;
    for (let page = 1; page * this.pageBytes < size; page++) {
      const header = this.#read((first + page) * this.pageBytes, HEADER.bytes);
      if (header === undefined || kindOf(header, first + page) !== undefined) return undefined;
    }
    return bytes.subarray(HEADER.bytes);
  }

  /** The page on which a leaf's value begins. */
  pageOfValue(node: PageNode): number {
    return node.flags === NODE.isOverflow ? readNumber(node.data, 0) : node.page;
  }

  /** The position of a leaf's value in the file. */
  positionOfValue(node: PageNode): number {
    return this.pageOfValue(node) * this.pageBytes + (node.flags === NODE.isOverflow ? HEADER.bytes : node.dataAt);
  }

  close(): void {
    closeSync(this.#file);
  }

  /** The meta pages may be lost, so the size is the one at which a page is found that has its own number. */
  #findPageSize(): number {
    for (let page = 1; page * PAGE_SIZES[0] < this.fileBytes; page++) {
      for (const size of PAGE_SIZES) {
        const header = this.#read(page * size, HEADER.bytes);
        if (header !== undefined && kindOf(header, page) !== undefined) return size;
      }
    }
    return PAGE_SIZES[0];
  }

  #read(position: number, length: number): Buffer | undefined {
    if (position + length > this.fileBytes) return undefined;
    const bytes = Buffer.allocUnsafe(length);
    for (;;) {
      try {
        return readAt(this.#file, bytes, position) === length ? bytes : undefined;
      } catch (error) {
        if (!(error instanceof ReadFailed)) throw error;
        // A walk cannot be resumed, and nothing is served before the conversion has ended, so the thread may wait.
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, READ_RETRY_MS);
      }
    }
  }
}

function kindOf(header: Buffer, page: number): number | undefined {
  const kind = header.readUInt16LE(HEADER.kind) & 0xff;
  return readNumber(header, 0) === page && Object.values<number>(KIND).includes(kind) ? kind : undefined;
}

function nodeAt(bytes: Buffer, page: number, index: number, isLeaf: boolean): PageNode | undefined {
  const pointer = bytes.readUInt16LE(HEADER.bytes + 2 * index);
  const at = HEADER.bytes + pointer;
  if (pointer < bytes.readUInt16LE(HEADER.pointerBytes) || at + NODE.bytes > bytes.length) return undefined;
  const flags = bytes.readUInt16LE(at + NODE.flags);
  const size = bytes.readUInt32LE(at) + (isLeaf ? 0 : flags * 2 ** 32);
  const keyAt = at + NODE.bytes;
  const dataAt = keyAt + bytes.readUInt16LE(at + NODE.keyBytes);
  const end = dataAt + (isLeaf ? (flags === NODE.isOverflow ? REFERENCE_BYTES : size) : 0);
  if (end > bytes.length || flags > NODE.isTable || (dataAt === keyAt && (isLeaf || index > 0))) return undefined;
  const transaction = readNumber(bytes, HEADER.transaction);
  return {
    key: bytes.subarray(keyAt, dataAt),
    size,
    flags,
    data: bytes.subarray(dataAt, end),
    dataAt,
    page,
    transaction,
  };
}
