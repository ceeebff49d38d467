import { NODE, type PageNode, Pages, readNumber, TABLE } from './pages.ts';

/** LMDB's cursors reach no deeper. */
const MAX_DEPTH = 32;

export interface Row {
  readonly key: Buffer;
  readonly value: Buffer;
  /** Where the value lies in the file. */
  readonly position: number;
}

export interface TableShape {
  readonly name: string;
  /** Tells the table's rows from those of all other tables, because a page does not say which table it belongs to. */
  readonly matches: (node: Pick<PageNode, 'key' | 'size' | 'data'>) => boolean;
}

/** The span of the file that holds all damage found so far. */
export interface DamagedBytes {
  readonly fromByte: number;
  readonly toByte: number;
}

/** The keys that a page may hold: from `from` on, and below `to`. */
interface KeyRange {
  readonly from?: Buffer | undefined;
  readonly to?: Buffer | undefined;
}

/** The nodes of a table in the order of their keys, with `undefined` wherever some are missing. */
type Walk = Generator<PageNode | undefined, void>;

/**
 * Reads the tables of an LMDB file with plain reads. The library maps the file and trusts it, so damage ends its
 * process with a signal. LMDB has no checksums: damage to the structure is found, a changed byte in a value is not.
 */
export class LmdbFile {
  /** The last transaction, or `undefined` if the meta pages are damaged. */
  readonly transaction: number | undefined;
  readonly #pages: Pages;
  /** The description of each table by name, or `undefined` if the list cannot be trusted. */
  readonly #tables: ReadonlyMap<string, Buffer> | undefined;
  #damage: DamagedBytes | undefined;

  constructor(path: string) {
    this.#pages = new Pages(path);
    const first = this.#pages.meta(0);
    const second = this.#pages.meta(1);
    // Commits take turns between the two, so one alone does not show whether it is the newer.
    if (first === undefined || second === undefined || Math.abs(first.transaction - second.transaction) > 1) {
      if (first === undefined || second !== undefined) this.#note(0);
      if (second === undefined || first !== undefined) this.#note(1);
      return;
    }
    const { transaction, main } = first.transaction >= second.transaction ? first : second;
    this.transaction = transaction;
    const nodes = [...this.#table(main, ({ flags, size }) => flags === NODE.isTable && size === TABLE.bytes)];
    const tables = nodes.flatMap((node) =>
      node ? [[node.key.toString().replace(/\0$/, ''), node.data] as const] : [],
    );
    if (tables.length === nodes.length) this.#tables = new Map(tables);
  }

  get bytes(): number {
    return this.#pages.fileBytes;
  }

  get pageBytes(): number {
    return this.#pages.pageBytes;
  }

  get damage(): DamagedBytes | undefined {
    return this.#damage;
  }

  /**
   * Yields a table's rows in the order of their keys. Where its tree is damaged, the rows come from a search of the
   * whole file, which finds the newest version that is left of each, and may find rows that were deleted.
   */
  *rows({ name, matches }: TableShape): Generator<Row, void> {
    const belongs = (node: PageNode): boolean => node.flags !== NODE.isTable && matches(node);
    const table = this.#tables?.get(name);
    // A table that is not listed was never created, unless its name is damaged. The search tells.
    const walk = table === undefined ? [undefined] : this.#table(table, belongs);
    const found = this.#search(belongs);
    let stray: IteratorResult<PageNode, void> | undefined;
    let last: Buffer | undefined;
    let isMissing = false;
    const fill = function* (this: LmdbFile, to?: Buffer): Generator<Row, void> {
      for (stray ??= found.next(); stray.done !== true; stray = found.next()) {
        const { key, page } = stray.value;
        if (to !== undefined && key.compare(to) >= 0) return;
        if (this.#damage === undefined) this.#note(page);
        if (last === undefined || key.compare(last) > 0) yield* this.#row(stray.value, true);
      }
    }.bind(this);
    for (const node of walk) {
      if (node !== undefined && isMissing) yield* fill(node.key);
      isMissing = node === undefined;
      if (node === undefined) continue;
      last = node.key;
      yield* this.#row(node, false);
    }
    if (isMissing) yield* fill();
  }

  close(): void {
    this.#pages.close();
  }

  *#row(node: PageNode, mayBeFreed: boolean): Generator<Row, void> {
    const value = this.#pages.value(node, mayBeFreed);
    if (value !== undefined) yield { key: node.key, value, position: this.#pages.positionOfValue(node) };
    else if (!mayBeFreed) this.#note(this.#pages.pageOfValue(node));
  }

  *#table(description: Buffer, belongs: (node: PageNode) => boolean): Walk {
    const rows = readNumber(description, TABLE.rows);
    // An empty table has -1 for a root.
    if (rows === 0 && description.readBigInt64LE(TABLE.root) === -1n) return;
    const root = readNumber(description, TABLE.root);
    let count = 0;
    for (const node of this.#walk(root, {}, MAX_DEPTH, belongs)) count = node === undefined ? Number.NaN : count + 1;
    if (count === rows || Number.isNaN(count)) return yield* this.#walk(root, {}, MAX_DEPTH, belongs);
    // A damaged pointer can lead to the sound pages of an earlier commit, which lack rows anywhere.
    this.#note(root);
    yield undefined;
  }

  /** The ranges of a branch's children do not overlap, so pointers that form a cycle cannot multiply the work. */
  *#walk(page: number, range: KeyRange, depth: number, belongs: (node: PageNode) => boolean): Walk {
    const { isLeaf = true, nodes = [undefined] } = (depth > 0 ? this.#pages.tree(page) : undefined) ?? {};
    const isSound = (node: PageNode | undefined, index: number): node is PageNode =>
      node !== undefined && (isLeaf ? isIn(range, node.key) && belongs(node) : index === 0 || isIn(range, node.key));
    let last: Buffer | undefined;
    const sound = nodes.map((node, index) => {
      if (!isSound(node, index) || (last !== undefined && node.key.compare(last) <= 0)) return undefined;
      if (isLeaf || index > 0) last = node.key;
      return node;
    });
    for (const [index, node] of sound.entries()) {
      if (node === undefined) this.#note(page);
      if (node === undefined || isLeaf) yield node;
      else {
        const to = sound.find((next, at) => at > index && next !== undefined)?.key ?? range.to;
        yield* this.#walk(node.size, { from: index === 0 ? range.from : node.key, to }, depth - 1, belongs);
      }
    }
  }

  /** Yields the newest version of each row on any leaf in the file, in the order of their keys. */
  *#search(belongs: (node: PageNode) => boolean): Generator<PageNode, void> {
    const rowsOn = (page: number): PageNode[] => {
      const tree = this.#pages.tree(page);
      const nodes = tree?.isLeaf === true ? tree.nodes.filter((node) => node !== undefined) : [];
      const own = nodes.filter(belongs).sort(byKeyThenNewest);
      return own.length > nodes.length / 2 ? own : [];
    };
    const leaves: { readonly page: number; readonly first: string }[] = [];
    for (let page = 2; page < this.#pages.count; page++) {
      const first = rowsOn(page)[0]?.key.toString('latin1');
      if (first !== undefined) leaves.push({ page, first });
    }
    leaves.sort((a, b) => Number(a.first > b.first) - Number(a.first < b.first));
    // Only the rows of leaves that overlap are in memory at once.
    let waiting: PageNode[] = [];
    for (const [index, { page }] of leaves.entries()) {
      const all = [...waiting, ...rowsOn(page)].sort(byKeyThenNewest);
      const newest = all.filter(({ key }, at) => all[at - 1]?.key.equals(key) !== true);
      const next = leaves[index + 1]?.first;
      waiting = newest.filter(({ key }) => next !== undefined && key.toString('latin1') >= next);
      yield* newest.slice(0, newest.length - waiting.length);
    }
  }

  #note(page: number): void {
    const { pageBytes, fileBytes } = this.#pages;
    const fromByte = Math.min(page * pageBytes, fileBytes, this.#damage?.fromByte ?? Infinity);
    const toByte = Math.max(Math.min((page + 1) * pageBytes, fileBytes), this.#damage?.toByte ?? 0);
    this.#damage = { fromByte, toByte };
  }
}

function isIn({ from, to }: KeyRange, key: Buffer): boolean {
  return (from === undefined || key.compare(from) >= 0) && (to === undefined || key.compare(to) < 0);
}

function byKeyThenNewest(a: PageNode, b: PageNode): number {
  return a.key.compare(b.key) || b.transaction - a.transaction;
}
