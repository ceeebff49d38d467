// Judges series as they are read, and keeps the findings and remarks.
import { labelsKey, labelValue } from '@tandem/promql';

import { countIn, mergedTimes } from '../judge/copy.ts';
import type { ValueCounts } from '../judge/judge-values.ts';
import { type Fault, judgeSeries, lacksOf } from '../judge/judge.ts';
import type { ReadSeries } from '../sample/sample.ts';
import { CLUSTER_LABELS, type Labels, only } from '../servers/selectors.ts';
import { type Circumstances, explain, mayShareDoubles } from './explain.ts';
import type { Remark } from './remarks.ts';

export interface Finding extends Fault {
  readonly server: string;
  readonly labels: Labels;
}

export class Judgement {
  readonly compared: ReadSeries[] = [];
  /** Those of the references do not count for the verdict. */
  readonly findings: Finding[] = [];
  readonly faulty = new Set<Labels>();
  /** `compare` passes a series if it has checked a value of it, has found no fault, and has left no gap unjudged. */
  readonly passed = new Set<Labels>();
  readonly values: ValueCounts = { equal: 0, plausible: 0, unchecked: 0, different: 0 };
  readonly remarks = new Map<string, Set<Labels>>();
  readonly addedLabels = new Set<string>();
  readonly #circumstances: Circumstances;

  constructor(circumstances: Circumstances) {
    this.#circumstances = circumstances;
  }

  async add(all: readonly ReadSeries[]): Promise<void> {
    for (const read of all) {
      if (countIn(read.references, this.#circumstances.range) === 0) continue;
      const series = this.#withoutOldCopies(read);
      for (const { name } of series.stored.flatMap(({ added }) => added)) this.addedLabels.add(name);
      if (series.isDropped) {
        if (countIn(series.stored, this.#circumstances.range) > 0) this.#remark('notDropped', series);
      } else if (isAmbiguous(series)) this.#remark('ambiguous', series);
      else if (series.stored.length === 0 && new Set(mergedTimes(series.references)).size === 1)
        this.#remark('brief', series);
      else {
        this.compared.push(series);
        await this.#judgeStore(series);
        await this.#judgeReferences(series);
      }
    }
  }

  /** A store that kept both replicas shows their series for some minutes after the move, although they get no samples. */
  #withoutOldCopies(series: ReadSeries): ReadSeries {
    const fewest = Math.min(...series.stored.map(({ labels }) => labels.length));
    const stored = series.stored.filter(
      (copy) => copy.labels.length === fewest || countIn([copy], this.#circumstances.range) > 0,
    );
    if (stored.length < series.stored.length) this.#remark('superseded', series);
    return { ...series, stored };
  }

  async #judgeStore(series: ReadSeries): Promise<void> {
    const { range, witnesses, sides } = this.#circumstances;
    const { labels } = series;
    // An exporter's series has the strictest rules, so the origin is asked for only if they are broken.
    let judged = judgeSeries(series, range, 'exporter');
    if (judged.isDoubtful || judged.values.different > 0)
      judged = judgeSeries(series, range, await witnesses.originOf(series));
    for (const key of ['equal', 'plausible', 'unchecked', 'different'] as const) this.values[key] += judged.values[key];
    if (judged.isDoubtful) this.#remark('otherValues', series);
    else if (judged.faults.length === 0 && (await mayShareDoubles(series, this.#circumstances)))
      this.#remark('sharedDoubles', series);
    else if (judged.values.equal + judged.values.plausible > 0) this.passed.add(labels);
    else if (judged.faults.length === 0 && judged.values.unchecked > 0) this.#remark('unchecked', series);
    for (const fault of judged.faults) {
      const remark = await explain(series, fault, this.#circumstances);
      if (remark !== 'thinned' && remark !== 'disputed') this.passed.delete(labels);
      if (remark === undefined) {
        this.findings.push({ ...fault, server: sides.store.name, labels });
        this.faulty.add(labels);
      } else this.#remark(remark, series);
    }
  }

  async #judgeReferences(series: ReadSeries): Promise<void> {
    const { range, witnesses, sides } = this.#circumstances;
    for (const server of sides.references.filter((each) => sides.naming.mayHave(each, series.scraped))) {
      const own = series.references.filter((copy) => copy.server === server.name);
      // A store with doubles would set too fast a pace, so the reference's own copies count too.
      for (const lack of lacksOf(own, [...series.references, ...series.stored], range)) {
        if (sides.naming.isReplica(server) && (await witnesses.didNotSee(server, series, lack))) continue;
        this.findings.push({ ...lack, server: server.name, labels: series.labels });
      }
    }
  }

  #remark(remark: Remark, { labels }: ReadSeries): void {
    this.remarks.getOrInsertComputed(remark, () => new Set()).add(labels);
  }
}

/** Copies under different added labels may be those of other pairs, unless each has scrapes of these references. */
function isAmbiguous({ labels, references, stored }: ReadSeries): boolean {
  if (new Set(stored.map(({ added }) => labelsKey(added))).size < 2) return false;
  const scrapes = new Set(mergedTimes(references));
  return (
    labelValue(labels, 'instance') === '' ||
    stored.some(
      ({ added, timesMs }) =>
        only(added, CLUSTER_LABELS).length > 0 || (added.length > 0 && !timesMs.some((atMs) => scrapes.has(atMs))),
    )
  );
}
