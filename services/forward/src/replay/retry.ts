import { idOfTarget, readTargetRegistry } from '@tandem/admin/log/target-registry';
import { type OutgoingRecord, topicName } from '@tandem/log';
import { rejectRecord, rejectRetriedRecord } from '@tandem/records';

import type { Target } from '../config/target.ts';
import { asDeduped, hasLateSamples } from './late-samples.ts';
import { oldSamplesWarning } from './old-samples.ts';
import { readRejects, rejectedRecord, type RejectFilter, type RejectSummary, type StoredReject } from './rejects.ts';
import { type ResendContext, Resender } from './resender.ts';

export interface RetryOutcome {
  readonly id: string;
  /** `delivered` and `partial` close the reject. After `partial`, the remainder is a new reject. */
  readonly outcome: 'delivered' | 'partial' | 'refused' | 'skipped' | 'already-retried';
  /** The samples that the target accepted. */
  readonly samples: number;
  readonly detail: string;
}

/**
 * Sends the matching rejects, one at a time so that series stay in order. What a target has refused goes to that
 * target, and late samples that dedup has kept back go to all. Each reject is closed before the next is sent, so a
 * crash repeats at most one.
 *
 * @param onWarning called before anything is sent to a target that may refuse old samples
 */
export async function* retryRejects(
  context: ResendContext,
  filter: RejectFilter,
  onWarning: (warning: string) => void,
): AsyncGenerator<RetryOutcome> {
  const { log, settings, signal } = context;
  const registry = await readTargetRegistry(log, context.groupPrefix);
  const resenders = new Map<string, Resender>();
  const resenderOf = async (target: Target, { summary, reject }: StoredReject): Promise<Resender> => {
    const known = resenders.get(target.name);
    if (known !== undefined) return known;
    const warning = await oldSamplesWarning(context, target.name, summary.oldestSampleMs ?? reject.timestampMs);
    if (warning !== undefined) onWarning(warning);
    const resender = new Resender(context, target, idOfTarget(registry, target.name));
    resenders.set(target.name, resender);
    return resender;
  };
  try {
    for await (const stored of readRejects(log, settings.topics.rejects, filter, registry)) {
      if (signal.aborted) return;
      const { id, retriedAtMs } = stored.summary;
      const targets = targetsOf(stored.summary, settings.targets);
      if (retriedAtMs !== null) yield { id, outcome: 'already-retried', samples: 0, detail: '' };
      else if (typeof targets === 'string') yield skipped(id, targets);
      else {
        const senders = await Array.fromAsync(targets, (target) => resenderOf(target, stored));
        const outcome = await retry(context, senders, stored);
        if (outcome !== undefined) yield outcome;
      }
    }
  } finally {
    await Promise.all(Array.from(resenders.values(), (resender) => resender.close()));
  }
}

/** Returns the targets that a reject is for, or says why there is none. */
function targetsOf(summary: RejectSummary, configured: readonly Target[]): readonly Target[] | string {
  const { by, target: name } = summary;
  if (hasLateSamples(summary)) return configured.length > 0 ? configured : 'forward.targets has no store';
  if (name === null) return `${by} rejected it, so it is not fit for any store`;
  const target = configured.find((each) => each.name === name);
  return target === undefined ? `store "${name}" is not in forward.targets` : [target];
}

/** Returns `undefined` if it was interrupted. */
async function retry(
  context: ResendContext,
  resenders: readonly Resender[],
  { partition, offset, reject, summary: { id } }: StoredReject,
): Promise<RetryOutcome | undefined> {
  const { log, settings } = context;
  const kept = await rejectedRecord(log, reject);
  if (kept === undefined) return skipped(id, `it was too large to keep, and has expired from ${reject.sourceTopic}`);
  const isLate = hasLateSamples(reject);
  const record = isLate ? asDeduped(kept, reject.sourcePartition, context) : kept;
  if (typeof record === 'string') return skipped(id, `it cannot be read: ${record}`);
  // Forward leaves out the series that a target gets as aggregates only if they come from `deduped`.
  const topic = isLate ? topicName(context.groupPrefix, 'deduped') : reject.sourceTopic;
  const remainder: OutgoingRecord[] = [];
  let samples = 0;
  for (const resender of resenders) {
    const before = (await resender.totals()).samples;
    const refused = await resender.forwarder.deliverRecord(record, { topic, partition: reject.sourcePartition });
    if (refused === undefined) return undefined;
    remainder.push(...refused);
    samples += (await resender.totals()).samples - before;
  }
  const [refusal] = remainder.map(({ value, headers = {} }) => rejectRecord.decode({ value, headers }));
  const detail = refusal?.ok === true ? refusal.value.detail : '';
  if (refusal !== undefined && samples === 0) return { id, outcome: 'refused', samples, detail };
  // The remainder has to be durable before its original is closed.
  if (refusal !== undefined) await log.append(remainder);
  await log.append([
    { topic: settings.topics.rejects, partition, key: null, ...rejectRetriedRecord.encode({ offset }) },
  ]);
  return { id, outcome: refusal === undefined ? 'delivered' : 'partial', samples, detail };
}

function skipped(id: string, detail: string): RetryOutcome {
  return { id, outcome: 'skipped', samples: 0, detail };
}
