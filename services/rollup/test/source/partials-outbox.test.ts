import { expect, test } from '@jest/globals';
import type { OutgoingRecord } from '@tandem/log';
import type { PlannedGroup } from '@tandem/rules/groups';
import { levelAt } from '@tandem/rules/lanes';

import { PendingEvaluations } from '../../src/pending/pending-evaluations.ts';
import { decodePartials } from '../../src/records/partials.ts';
import { PartialsOutbox } from '../../src/source/partials-outbox.ts';
import { planOf, SETTINGS } from '../pipeline.ts';

const [group] = planOf({ groups: [{ name: 'g', rules: [{ record: 'y', expr: 'x * 2' }] }] }) as [PlannedGroup];
const SERIES = 200;
const FILLER = { name: 'filler', value: 'x'.repeat(50_000) };

/** Returns the transactions in which one merge partition gets an evaluation of series that have 50 KB each. */
async function transactionsOf(length: number): Promise<readonly (readonly OutgoingRecord[])[]> {
  const partials = Array.from({ length }, (_, index) => ({
    labels: [{ name: 'a', value: String(index) }, FILLER],
    partial: { numbers: [1, index, 0] },
  }));
  const outbox = new PartialsOutbox();
  const transactions: (readonly OutgoingRecord[])[] = [];
  const commit = (): Promise<void> => Promise.resolve(void transactions.push(outbox.take()));
  const evaluation = { group, timeMs: 60_000, tenants: new Map([['t', new Map([[0, partials]])]]) };
  await outbox.add(evaluation, { source: 0, topic: 'partials', partitions: 1 }, commit);
  await commit();
  return transactions;
}

test('a wide evaluation leaves in bounded transactions, and counts once if it is interrupted and sent again', async () => {
  const transactions = await transactionsOf(SERIES);
  const sizes = transactions.map((records) => records.reduce((sum, { value }) => sum + (value?.length ?? 0), 0));
  expect(Math.max(...sizes)).toBeLessThan(2.5 * 1_048_576);
  const pending = new PendingEvaluations(group, 1, SETTINGS.pending, levelAt(-Infinity));
  const complete = [...(transactions[0] ?? []), ...transactions.flat()].flatMap(
    ({ headers = {}, ...record }, offset) => {
      const decoded = decodePartials({ ...record, headers, offset, timestampMs: 0 });
      return decoded.ok ? pending.add(decoded.partials, offset, 0).complete : [];
    },
  );
  expect(complete.map(({ lanes }) => lanes.get('t')?.get(0)?.length)).toEqual([SERIES]);
});
