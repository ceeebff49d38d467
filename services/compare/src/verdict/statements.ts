// Writes the sentences above the verdict.
import { formatSeries } from '@tandem/admin/text/series';
import { formatTime } from '@tandem/admin/text/times';
import { counted } from '@tandem/admin/text/words';
import { labelValue, matchesAll } from '@tandem/promql';
import { selectorText } from '@tandem/query-api';

import { hasSharedGap } from '../judge/judge.ts';
import { metricOf } from '../servers/selectors.ts';
import type { Examination, ExaminationTask } from './examine.ts';
import type { Finding } from './judgement.ts';
import { DOUBTS, NOTES } from './remarks.ts';
import { LOOPBACK } from './witnesses.ts';

export function doubtsOf(task: ExaminationTask, examination: Examination): readonly string[] {
  const { sides, judgement, range, isCut, unreadSuspects } = examination;
  const store = sides.store.name;
  const doubts = [...sides.refusals];
  if (isCut) doubts.push('Reading stopped at 20 million samples. Lower --series, or use a shorter range.');
  if (unreadSuspects > 0)
    doubts.push(
      `${store} lacks ${unreadSuspects} more series or has them twice. They were not read: aim at them with --match.`,
    );
  for (const { name } of sides.naming.oneSided.filter(({ meaning }) => meaning === 'unclear'))
    doubts.push(
      `${store} lacks the label "${name}". If it names a replica, or if a reference adds it, pass --ignore-label=${name}.`,
    );
  if (range.fromMs > task.range.fromMs)
    doubts.push(
      `${store} has no samples at the start of the range. If it is new, pass --from=${formatTime(range.fromMs)}.`,
    );
  for (const [remark, wording] of Object.entries(DOUBTS)) {
    const series = [...(judgement.remarks.get(remark) ?? [])];
    if (series[0] !== undefined)
      doubts.push(`${wording(`${series.length} series`, store)} One is ${formatSeries(series[0])}.`);
  }
  return sides.refusals.length > 0 ? doubts : [...doubts, ...coverageDoubts(task, examination)];
}

function coverageDoubts({ match }: ExaminationTask, { sides, judgement }: Examination): readonly string[] {
  const { compared, faulty, passed } = judgement;
  if (compared.length === 0)
    return [
      'Nothing was compared: the references have no such series in this range that could be judged. Check --from, --to, --match, --queries and --tenant.',
    ];
  const doubts = faulty.size + passed.size === 0 ? [`No series of ${sides.store.name} could be judged in full.`] : [];
  for (const selector of match) {
    if (!compared.some(({ scraped }) => matchesAll(sides.naming.withoutIgnored(selector), scraped)))
      doubts.push(`Nothing was compared for ${selectorText(selector)}.`);
  }
  for (const { name } of sides.references) {
    if (!compared.some(({ references }) => references.some(({ server }) => server === name)))
      doubts.push(`The reference ${name} has none of these series. Check its URL and tenant, or leave it out.`);
  }
  return doubts;
}

export async function notesOf(task: ExaminationTask, examination: Examination): Promise<readonly string[]> {
  const { sides, entry, census, judgement, range } = examination;
  const store = sides.store.name;
  const notes = (task.queries?.unread ?? []).map((problem) => `Not read: ${problem}.`);
  if (
    sides.references.some((server) => !sides.naming.isReplica(server)) &&
    (await sides.store.sender()).externalLabels.length > 0
  )
    notes.push(`Only ${store} is checked, and it has external labels as a replica does. Name the store last.`);
  const paused = judgement.compared.filter((series) => metricOf(series) === 'up' && hasSharedGap(series, range)).length;
  if (paused > 0)
    notes.push(`All servers share a gap for ${counted(paused, 'scrape target')}. Nothing shows what belongs there.`);
  const { dropped, withoutNumber, onlyStored } = census.unread;
  if (entry?.relabeling !== undefined)
    notes.push(`Applied the write_relabel_configs of ${entry.place}, which drop ${dropped} series.`);
  for (const [remark, wording] of Object.entries(NOTES)) {
    const series = judgement.remarks.get(remark);
    if (series !== undefined) notes.push(wording(`${series.size} series`, store));
  }
  if (withoutNumber > 0)
    notes.push(
      `${store} lacks ${withoutNumber} series whose last value is NaN or a native histogram. One of each metric was read.`,
    );
  if (onlyStored > 0)
    notes.push(`${onlyStored} more series of these metrics are only in ${store}, and were not judged.`);
  return [
    ...notes,
    ...labelNotes(examination),
    ...loopbackNotes(judgement.findings.filter(({ server }) => server === store)),
  ];
}

function labelNotes({ sides, judgement }: Examination): readonly string[] {
  const store = sides.store.name;
  const notes = Array.from(
    judgement.addedLabels,
    (name) => `Only ${store} has the label "${name}", which was ignored.`,
  );
  for (const { name, meaning } of sides.naming.oneSided) {
    if (meaning === 'harmless') notes.push(`Only a reference has the label "${name}", which was ignored.`);
    if (meaning === 'lost' && [...judgement.faulty].some((labels) => labelValue(labels, name) !== ''))
      notes.push(`${store} has lost the label "${name}". If it is dropped on purpose, pass --ignore-label=${name}.`);
  }
  return notes;
}

function loopbackNotes(findings: readonly Finding[]): readonly string[] {
  const gaps = findings.filter(({ kind, labels }) => kind === 'gap' && LOOPBACK.test(labelValue(labels, 'instance')));
  if (gaps.length === 0) return [];
  const series = new Set(gaps.map(({ labels }) => labels)).size;
  return [
    `${series} series with gaps come from a loopback address. If each replica scrapes itself there, one cannot fill the gaps of the other. Let both replicas scrape both by their host names.`,
  ];
}
