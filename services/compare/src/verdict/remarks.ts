// What is said about series that differ without being a fault. A doubt rules out a pass, and a note does not.

type Wording = (series: string, store: string) => string;

export const NOTES = {
  disputed: (series, store) =>
    `Not held against ${store}: ${series} that a healthy replica seems not to have had either.`,
  ofSender: (series, store) =>
    `Not held against ${store}: gaps in ${series} that each replica scrapes from itself, so that the other cannot fill them.`,
  bornInFailover: (series, store) =>
    `Not held against ${store}: the first samples of ${series} that appeared while a replica was down. Until a failover, nothing shows that the other replica has the same values.`,
  thinned: (series, store) =>
    `Not held against ${store}: longer steps in ${series}, where it kept one sample for each -dedup.minScrapeInterval.`,
  superseded: (series, store) =>
    `Not held against ${store}: older copies of ${series} with a replica label, which got no sample in this range.`,
  histogram: (series, store) =>
    `Not judged: ${series} with native histograms, which the replicas do not send or ${store} does not keep as such.`,
  mixed: (series) =>
    `Not judged: the pace of ${series}, in which the deduplicating reference seems to have both replicas' samples.`,
  brief: (series) => `Not judged: ${series} that only one scrape saw.`,
  unchecked: (series) => `Not judged: the values of ${series}. Name both replicas to have them checked.`,
} satisfies Record<string, Wording>;

export const DOUBTS = {
  inTransit: (series) =>
    `${series} lack samples of the last 3 minutes, which may still be on their way. Run this again later.`,
  denser: (series, store) =>
    `${series} have more samples in ${store} than in the references. They are doubled, unless a reference thins them out, as -dedup.minScrapeInterval does. Compare with the replicas to tell.`,
  sparser: (series, store) =>
    `${series} have half as many samples in ${store} as in the reference, which may have those of both replicas. Compare with the replicas to tell.`,
  sharedDoubles: (series, store) =>
    `${series} seem to have both replicas' samples, in ${store} and in the reference. Compare with the replicas to tell.`,
  otherValues: (series, store) =>
    `${series} have other values in ${store}, which may be those of another replica. Compare with both replicas to tell.`,
  otherResults: (series, store) =>
    `${store} briefly lacks ${series} that rules seem to record, and its replica may have lacked them too. Compare with both replicas to tell.`,
  notDropped: (series, store) =>
    `${store} has ${series} that write_relabel_configs drop. If those rules are new, let --from begin after the change.`,
  ambiguous: (series, store) =>
    `${store} has several copies of ${series}, under labels that only it has. If such a label names a replica, pass --ignore-label=<name>. If it names this pair in the store, pass --external-label=<name>=<value>.`,
} satisfies Record<string, Wording>;

export type Remark = keyof typeof NOTES | keyof typeof DOUBTS;
