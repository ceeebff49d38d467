import { LogError } from '../log-error.ts';
import { type OutgoingRecord } from '../record.ts';
import { type Tables } from './tables.ts';

const SEALED = Buffer.from('sealed');

/** The topics that take no appends, as stored now. */
function sealedTopics({ meta }: Pick<Tables, 'meta'>): readonly string[] {
  const stored = meta.get(SEALED);
  return stored === undefined ? [] : (JSON.parse(stored.toString()) as string[]);
}

/** Closes topics to appends, or opens them again. Must be called in a transaction. */
export function setSealed(tables: Pick<Tables, 'meta'>, topics: readonly string[], isSealed: boolean): void {
  const others = sealedTopics(tables).filter((topic) => !topics.includes(topic));
  tables.meta.putSync(SEALED, Buffer.from(JSON.stringify(isSealed ? [...others, ...topics] : others)));
}

/**
 * Must be called in the transaction that is to append the records: another process may have closed their topic meanwhile.
 *
 * @throws {LogError} `unavailable` when one of them is closed
 */
export function expectUnsealed(tables: Pick<Tables, 'meta'>, records: readonly Pick<OutgoingRecord, 'topic'>[]): void {
  const sealed = sealedTopics(tables);
  const found = sealed.length === 0 ? undefined : records.find(({ topic }) => sealed.includes(topic));
  if (found === undefined) return;
  throw new LogError(
    'unavailable',
    `cannot append to topic "${found.topic}": it takes nothing until its partitions are others`,
  );
}
