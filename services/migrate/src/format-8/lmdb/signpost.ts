import { HEADER, KIND, MAGIC, META, NODE, TABLE, VERSION } from './pages.ts';

/** The format of a folder that holds a journal. */
export const FORMAT = 2;

const PAGE_BYTES = 4096;
const MAP_BYTES = 1_048_576;
const INTEGER_KEYS = 8;
const MAIN_PAGE = 2;
const FORMAT_PAGE = 3;

/**
 * Returns an LMDB file that holds nothing but the folder's format. The versions that used LMDB read it and refuse to
 * start. Without it they would start an empty log beside the journal.
 */
export function signpost(): Buffer {
  const format = Buffer.alloc(4);
  format.writeUInt32BE(FORMAT);
  return Buffer.concat([
    metaPage(0),
    metaPage(1),
    leafPage(MAIN_PAGE, 'meta\0', tableOn(FORMAT_PAGE), NODE.isTable),
    leafPage(FORMAT_PAGE, 'format', format, 0),
  ]);
}

function emptyPage(page: number, kind: number): Buffer {
  const bytes = Buffer.alloc(PAGE_BYTES);
  bytes.writeUInt32LE(page);
  bytes.writeUInt16LE(kind, HEADER.kind);
  return bytes;
}

function metaPage(page: number): Buffer {
  const bytes = emptyPage(page, KIND.meta);
  bytes.writeUInt32LE(MAGIC, META.magic);
  bytes.writeUInt32LE(VERSION, META.version);
  bytes.writeUInt32LE(MAP_BYTES, META.mapBytes);
  // The table of free pages is empty. Its first field holds the page size.
  bytes.writeUInt32LE(PAGE_BYTES, META.free);
  bytes.writeUInt16LE(INTEGER_KEYS, META.free + 4);
  bytes.writeBigInt64LE(-1n, META.free + TABLE.root);
  bytes.set(tableOn(MAIN_PAGE), META.main);
  bytes.writeUInt32LE(FORMAT_PAGE, META.lastPage);
  bytes.writeUInt32LE(page, META.transaction);
  return bytes;
}

/** Describes a table of one row. */
function tableOn(page: number): Buffer {
  const table = Buffer.alloc(TABLE.bytes);
  for (const at of [TABLE.depth, TABLE.leaves, TABLE.rows]) table.writeUInt16LE(1, at);
  table.writeUInt32LE(page, TABLE.root);
  return table;
}

function leafPage(page: number, key: string, value: Buffer, flags: number): Buffer {
  const bytes = emptyPage(page, KIND.leaf);
  // Nodes begin at even addresses.
  const at = (PAGE_BYTES - NODE.bytes - key.length - value.length) & ~1;
  bytes.writeUInt16LE(2, HEADER.pointerBytes);
  bytes.writeUInt16LE(at - HEADER.bytes, HEADER.freeEnd);
  bytes.writeUInt16LE(at - HEADER.bytes, HEADER.bytes);
  bytes.writeUInt32LE(value.length, at);
  bytes.writeUInt16LE(flags, at + NODE.flags);
  bytes.writeUInt16LE(key.length, at + NODE.keyBytes);
  bytes.set(Buffer.concat([Buffer.from(key), value]), at + NODE.bytes);
  return bytes;
}
