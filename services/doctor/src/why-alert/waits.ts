// Says what the evaluations of a rule wait for.
import { formatTime } from '@tandem/admin/text/times';
import type { RuleWait } from '@tandem/rollup/offline';

const MAX_LISTED = 3;

const REASONS: Readonly<Record<RuleWait['reason'], (sender: string) => string>> = {
  silence: (sender) => `${sender}, which has stopped sending`,
  backlog: (sender) => `${sender}, whose samples come late`,
  outage: (sender) => `${sender} to send what it kept while Tandem was away`,
  order: (sender) => `samples of ${sender} that dedup is putting in order`,
  series: (sender) => `a series of ${sender} that has stopped without a stale marker`,
  watermark: () => 'dedup.watermark_delay to pass',
  results: () => 'its earlier results to be recorded',
};

/** Returns a sentence for each of the first few waits, or the empty string. */
export function describeWaits(waits: readonly RuleWait[]): string {
  const sentences = waits.map(({ ofCluster, lastMs, reason, cluster }) => {
    const rule = ofCluster === undefined ? 'The rule' : `For ${ofCluster || 'series without a cluster'}, the rule`;
    const sender = cluster === '' ? 'a sender without a cluster' : `the cluster ${cluster}`;
    return `${rule} was last evaluated at ${formatTime(lastMs)}, and waits for ${REASONS[reason](sender)}.`;
  });
  const distinct = [...new Set(sentences)];
  const more = distinct.length > MAX_LISTED ? [`It has ${distinct.length - MAX_LISTED} more such waits.`] : [];
  return [...distinct.slice(0, MAX_LISTED), ...more].join(' ');
}
