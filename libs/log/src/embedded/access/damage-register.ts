import { basename } from 'node:path';

import type { Logger } from '@tandem/runtime/telemetry';

import { covers, type Damage } from '../files/damage.ts';
import type { Entry } from '../files/segment.ts';
import { parseClaimKey, type RowReader, storedDamage } from '../journal/tables.ts';
import type { Transaction } from '../journal/transaction.ts';

/** More are logged, but not kept. Each checkpoint repeats the stored ones. */
const MAX_KEPT = 200;
const REMEDY = 'check the disk, and run "tandem log repair" to list what is lost and to keep the rest';

interface DamageRegisterOptions {
  readonly path: string;
  readonly logger: Logger;
  readonly onDamage?: ((damage: Damage) => void) | undefined;
  readonly rows: () => RowReader;
  /** Commits a change soon. It may fail. */
  readonly store: (change: (transaction: Transaction) => void) => Promise<void>;
}

/** Tells of each damage once, and stores it so that other processes show it until the log is repaired. */
export class DamageRegister {
  /** The register calls these for every damage that it is told of, even if it knows that one already. */
  readonly listeners = new Set<(damage: Damage) => void>();
  readonly #options: DamageRegisterOptions;
  readonly #told: Damage[] = [];
  readonly #unsaved = new Set<Damage>();

  constructor(options: DamageRegisterOptions) {
    this.#options = options;
  }

  all(): Damage[] {
    const stored = storedDamage(this.#options.path, this.#options.rows());
    return [...stored, ...[...this.#unsaved].filter((damage) => !stored.some((known) => covers(known, damage)))];
  }

  report(damage: Damage): void {
    const { logger, onDamage } = this.#options;
    for (const listener of this.listeners) listener(damage);
    if (this.#told.some((known) => covers(known, damage))) return;
    if (this.#told.push(damage) > MAX_KEPT) this.#told.shift();
    const { file, fromByte, toByte, description, lost } = damage;
    logger.error({ file, fromByte, toByte, ...lost, remedy: REMEDY }, `cannot read a part of the log: ${description}`);
    onDamage?.(damage);
    if (this.#unsaved.size >= MAX_KEPT) return;
    this.#unsaved.add(damage);
    this.#options
      .store((transaction) => this.#save(transaction, damage))
      .then(
        () => this.#unsaved.delete(damage),
        () => undefined,
      );
  }

  /** Reports records whose checksums are wrong. Neighbours in one partition count as one damage. */
  reportRecords(entries: readonly Entry[]): void {
    let first: Entry | undefined;
    for (const [i, last] of entries.entries()) {
      const next = entries[i + 1];
      first ??= last;
      if (next?.segment === last.segment && next.partition === last.partition && next.offset === last.offset + 1)
        continue;
      const { topic, partition } = parseClaimKey(first.partition);
      const count = first === last ? '1 record is' : `${last.offset + 1 - first.offset} records are`;
      const times = [first, last].map(({ timeMs }) => new Date(timeMs).toISOString()).join(' to ');
      this.report({
        file: first.segment.file,
        fromByte: first.position,
        toByte: last.position + last.length,
        description: `${count} damaged, written from ${times}`,
        lost: { topic, partition, from: first.offset, to: last.offset + 1 },
      });
      first = undefined;
    }
  }

  /** Forgets the damage that a repair has dealt with. */
  clear(transaction: Transaction, repaired: readonly Damage[]): void {
    const isRepaired = ({ file }: Damage): boolean => repaired.some((one) => basename(one.file) === basename(file));
    for (const [key, damage] of transaction.all('damage')) if (isRepaired(damage)) transaction.delete('damage', key);
    for (const damage of this.#unsaved) if (isRepaired(damage)) this.#unsaved.delete(damage);
  }

  #save(transaction: Transaction, damage: Damage): void {
    const stored = storedDamage(this.#options.path, transaction);
    if (stored.length >= MAX_KEPT || stored.some((known) => covers(known, damage))) return;
    const file = basename(damage.file);
    transaction.set('damage', `${file} ${damage.fromByte} ${damage.toByte}`, { ...damage, file });
  }
}
