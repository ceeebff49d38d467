import { CLOCK_MARGIN_MS, endOffsets, readTopic } from '@tandem/admin/read-topic';
import type { LogRecord, RecordReader } from '@tandem/log';
import { episodeRecord, type NotificationDecision, notificationDecisionRecord } from '@tandem/records';

import { type DecisionFilter, matchesDecision } from '../../decisions/decision-filter.ts';

export interface DecisionsQuery extends DecisionCriteria {
  /** Only this many of the newest decisions are returned. */
  readonly limit: number;
}

interface DecisionsResult {
  /** Oldest first. */
  readonly decisions: readonly NotificationDecision[];
  /** The number of older decisions omitted because of the limit. */
  readonly cut: number;
  readonly unreadable: number;
}

/**
 * Reads the `notifications` topic to its current end.
 *
 * @param records can be shared between reads to skip decisions that were already seen
 * @throws {LogError} `unknown-topic`
 */
export async function readDecisions(
  reader: RecordReader,
  topic: string,
  { limit, ...criteria }: DecisionsQuery,
  records = new DecisionReader(criteria),
): Promise<DecisionsResult> {
  let decisions: NotificationDecision[] = [];
  let cut = 0;
  const keepNewest = (): void => {
    const newest = decisions.toSorted(compareDecisions).slice(-limit);
    cut += decisions.length - newest.length;
    decisions = newest;
  };
  const { sinceMs } = criteria.filter;
  await readTopic(reader, {
    topic,
    fromMs: sinceMs === undefined ? undefined : sinceMs - CLOCK_MARGIN_MS,
    apply: (record, partition) => {
      const decision = records.read(record, partition);
      if (decision === undefined) return;
      decisions.push(decision);
      if (decisions.length > 2 * limit + 1000) keepNewest();
    },
  });
  keepNewest();
  return { decisions, cut, unreadable: records.unreadable };
}

export function compareDecisions(a: NotificationDecision, b: NotificationDecision): number {
  return a.decidedAtMs - b.decidedAtMs || a.sequence - b.sequence;
}

interface DecisionCriteria {
  readonly filter: DecisionFilter;
  /** Restricts the result to one alerts cluster. */
  readonly cluster?: string | undefined;
}

/** Decodes, deduplicates and filters records of the `notifications` topic. Each partition must be read in order. */
class DecisionReader {
  /** The number of unreadable records so far. */
  unreadable = 0;
  readonly #criteria: DecisionCriteria;
  /** Each writer's last sequence number per partition, used to detect retried appends. */
  readonly #sequences = new Map<string, number>();

  constructor(criteria: DecisionCriteria) {
    this.#criteria = criteria;
  }

  /** Returns undefined if the record is no decision, unreadable, filtered out or a duplicate. */
  read(record: LogRecord, partition: number): NotificationDecision | undefined {
    if (episodeRecord.is(record.headers)) return undefined;
    const decoded = notificationDecisionRecord.decode(record);
    if (!decoded.ok) {
      this.unreadable += 1;
      return undefined;
    }
    const { filter, cluster } = this.#criteria;
    const decision = decoded.value;
    if (this.#isDuplicate(decision, partition)) return undefined;
    if (cluster !== undefined && decision.cluster !== cluster) return undefined;
    return matchesDecision(filter, decision) ? decision : undefined;
  }

  #isDuplicate({ writer, sequence }: NotificationDecision, partition: number): boolean {
    const key = `${partition}/${writer}`;
    const last = this.#sequences.get(key);
    if (last !== undefined && sequence <= last) return true;
    this.#sequences.set(key, sequence);
    return false;
  }
}

/** Returns `receiver/integration/index`, or just the receiver if the decision covers all its integrations. */
export function targetOf({
  receiver,
  integration,
  index,
}: Pick<NotificationDecision, 'receiver' | 'integration' | 'index'>): string {
  return integration === null || index === null ? receiver : `${receiver}/${integration}/${index}`;
}

/** Shows the latest decisions up to the limit, and then every new one until aborted. @throws {LogError} */
export async function followDecisions(
  reader: RecordReader,
  topic: string,
  query: DecisionsQuery & { readonly signal: AbortSignal },
  show: (decision: NotificationDecision) => void,
): Promise<void> {
  const { signal } = query;
  const ends = await endOffsets(reader, topic);
  // The two reads can overlap, so they share a reader that drops the duplicates.
  const records = new DecisionReader(query);
  const { decisions } = await readDecisions(reader, topic, query, records);
  for (const decision of decisions) show(decision);
  const follow = async (from: number, partition: number): Promise<void> => {
    for await (const batch of reader.read({ topic, partition, from, signal })) {
      for (const record of batch.records) {
        const decision = records.read(record, partition);
        if (decision !== undefined) show(decision);
      }
    }
  };
  await Promise.all(ends.map(follow));
}
