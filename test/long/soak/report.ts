import { describeMachine, machineText } from '@tandem/testing';

import { table, violations } from '../../harness/report/markdown.ts';
import type { Report } from '../../harness/report/report.ts';
import type { Curve, Outcome } from './outcome.ts';
import { DAYS, END_MS, HOUR_MS, MINUTE_MS, SCRAPE_MS, STEP_MS } from './plan.ts';
import type { Run } from './run.ts';
import { POD_EVERY_MS } from './world.ts';

const hours = (ms: number): string => `${Number((ms / HOUR_MS).toFixed(1))} hours`;
const count = (value: number): string => Math.round(value).toLocaleString('en-US');

export function soakReport(run: Run, { curves, checked, findings }: Outcome): Report {
  const { books, countedLost, cpuSeconds } = run;
  const { refusing = { fromMs: 0, toMs: 0 } } = books;
  const blocks = [
    `\`npm run long -- soak\` runs \`tandem up\` on an embedded log of 16 MiB for ${DAYS} days, on a
clock that moves in steps of ${STEP_MS / 1000} s. A pair scrapes every ${SCRAPE_MS / MINUTE_MS} minutes. Its replicas and
${count(END_MS / POD_EVERY_MS)} pods come and go, and so do tenants, alerts and silences. Three rules have windows of a day. The
store is away on day 4. The ledger and other history are kept for a day, and silences for their usual five.`,
    'These are the means of each day. Sizes are in KiB, and heaps follow a garbage collection, with buffers and without compiled code.',
    table(
      ['day', ...Array.from({ length: DAYS }, (_, before) => String(before + 1))],
      curves.filter(({ days }) => days.some((value) => value > 0)).map(row),
    ),
    `The main heap is not flat after a week, because so few pods do not fill its caches. Each has a bound: dedup's index of
series, the caches of labels and of relabeling, and the index and repeats of notifications. The run fails if that heap
gains more than 5 MiB from day 3 to day 7.`,
    `- Of ${count(books.acknowledged)} acknowledged samples, ${count(books.missing.length)} did not reach the store, and Tandem counted ${count(countedLost)} as lost.
- The log was full for ${hours(refusing.toMs - refusing.fromMs)}. The senders, which keep two hours, gave up ${count(books.scrapesGivenUp)} scrapes.
- ${count(checked.pages)} pages and ${count(checked.windows)} results of a long window were checked.`,
    violations([{ id: 'soak', findings }]),
    `Measured on ${new Date().toISOString().slice(0, 10)}: ${machineText(describeMachine())}. The run took
${(cpuSeconds / 60).toFixed(1)} minutes of CPU time.`,
  ];
  return { title: 'Soak', blocks, result: run };
}

function row({ name, unit, days }: Curve): readonly string[] {
  return [name, ...days.map((value) => count(unit === 'bytes' ? Math.ceil(value / 1024) : value))];
}
