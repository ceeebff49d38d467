import type { Claim, LogRecord, RecordReader } from '@tandem/log';
import {
  type AgentNote,
  clusterIdOf,
  type DedupedHeaders,
  HEADER,
  isWatermark,
  readDedupedNote,
  singleClusterOf,
} from '@tandem/records';
import type { RulesMemory } from '@tandem/rules/budget';
import { laneOf } from '@tandem/rules/lanes';

import { CLOCK_SKEW_MS, readBody } from '../records/read-body.ts';
import { type Delivery, MARGIN_MS } from '../schedule/delivery.ts';
import type { SenderClock, SenderKind, SenderName } from '../schedule/sender-clock.ts';
import type { SourceEvaluator } from '../schedule/source-evaluator.ts';
import type { RollupSettings } from '../settings.ts';
import type { Kept } from './kept-windows.ts';
import type { Present } from './present.ts';
import type { SourceObserver } from './source-observer.ts';
import type { WithoutTakenBack } from './taken-back.ts';
import { timedReader } from './timed-reader.ts';

/** What a record says about its sender. */
interface Heard {
  readonly key: string;
  readonly name: SenderName;
  readonly kind: SenderKind;
  readonly delivery: Delivery;
}

interface LossFinder {
  heard(name: SenderName, before: SenderClock | undefined, delivery: Delivery): void;
}

/**
 * Adds the samples of a `deduped` record. Replays pass no observer, so that nothing is counted twice.
 *
 * @returns whether the record has samples rather than only metadata
 */
export function loadRecord(
  record: LogRecord,
  evaluator: SourceEvaluator,
  { settings: { maxDecodedBytes }, present }: Pick<ReplaySource, 'settings' | 'present'>,
  observer?: SourceObserver,
  losses?: LossFinder,
): boolean {
  let hasSamples = false;
  let selected = 0;
  const problem = readBody(record, maxDecodedBytes, (headers, { minTimestampMs, maxTimestampMs }) => {
    hasSamples = true;
    const { tenant, pair, shard, agent } = headers;
    const stage = evaluator.windows.stageOf(tenant);
    stage.passTime(record.timestampMs);
    stage.markSeen(minTimestampMs, maxTimestampMs);
    // Guests do not move the clock of the cluster that they name. They count as a sender that has no clock.
    const isOwn = pair !== undefined && pair.isGuest !== true;
    const isCluster = isOwn && headers.noSender === undefined;
    if (isCluster) stage.clusters.markSeen(pair.cluster, minTimestampMs, maxTimestampMs);
    const ofKey = (): Heard => {
      const name = { tenant, cluster: isOwn ? pair.cluster : '' };
      const receivedAtMs = present.arrivalOf(Math.min(headers.receivedAtMs, record.timestampMs), maxTimestampMs);
      // The names that have no election share dedup's clock of the unpaired series, because nothing bounds their number.
      const elected = headers.epoch === 0 ? undefined : pair;
      const key = JSON.stringify([
        tenant,
        elected?.cluster ?? '',
        shard,
        ...(elected?.isGuest === true ? ['guests'] : []),
      ]);
      // Prometheus backdates the markers of a removed target by two intervals, which says nothing about its queue.
      const isSlower =
        headers.behindMs === undefined && receivedAtMs - minTimestampMs > evaluator.senders.delayOf(key) + MARGIN_MS;
      const oldestMs = isSlower ? oldestSampleOf(record, maxDecodedBytes) : minTimestampMs;
      const delivery = { ...verdictIn(headers), oldestMs, newestMs: maxTimestampMs, receivedAtMs };
      return { key, name, kind: isOwn ? 'pair' : 'others', delivery };
    };
    const heard = agent === undefined ? ofKey() : ofAgent({ ...headers, agent }, record, present);
    const sender = hear(heard, evaluator, losses);
    if (headers.noSender !== undefined) sender.standing = 'label';
    const keyedBy = pair?.cluster ?? singleClusterOf(record.key) ?? '';
    const source = { sender, keyedBy, oldestMs: minTimestampMs, isFill: headers.fill !== undefined };
    return timedReader({ ...source, evaluator, stage, observer, onSelected: () => selected++ });
  });
  if (problem !== undefined) observer?.unreadable(problem);
  observer?.selected(selected);
  return hasSamples;
}

function hear({ key, name, kind, delivery }: Heard, { senders }: SourceEvaluator, losses?: LossFinder): SenderClock {
  losses?.heard(name, senders.get(key), delivery);
  return senders.heard(key, name, delivery, kind);
}

/** Returns what dedup's clock has seen of an agent's whole request. The record may have only a part of it, or nothing. */
function ofAgent(note: AgentNote, { timestampMs }: LogRecord, present: Present): Heard {
  const { tenant, agent, agentFromMs: oldestMs, agentUntilMs } = note;
  const loggedMs = Math.min(note.receivedAtMs, timestampMs);
  const newestMs = agentUntilMs ?? loggedMs;
  const delivery = { ...verdictIn(note), oldestMs, newestMs, receivedAtMs: present.arrivalOf(loggedMs, newestMs) };
  return { key: JSON.stringify([tenant, agent, 'agent']), name: { tenant, cluster: agent }, kind: 'agent', delivery };
}

function verdictIn(
  headers: AgentNote | DedupedHeaders,
): Pick<Delivery, 'heldFromMs' | 'behindMs' | 'backlogEnds' | 'watermarkMs'> {
  const { heldFromMs, behindMs, backlogEnds, ownWatermarkMs: watermarkMs } = headers;
  return { heldFromMs, behindMs, backlogEnds, watermarkMs };
}

/**
 * Notes what a watermark record says about a cluster.
 *
 * @returns whether it stands for a request, and so only repeats the watermark
 */
export function loadNews(
  record: LogRecord,
  evaluator: SourceEvaluator,
  { present }: Pick<ReplaySource, 'present'>,
  losses?: LossFinder,
): boolean {
  const { senders } = evaluator;
  const endPair = (standing: 'retired' | 'gone', clusterId: string | undefined): void => {
    if (clusterId === undefined) return;
    senders.end(standing, ({ kind, name }) => kind === 'pair' && clusterIdOf(name.tenant, name.cluster) === clusterId);
  };
  endPair('retired', record.headers[HEADER.retired]);
  endPair('gone', record.headers[HEADER.noSender]);
  const note = readDedupedNote(record.headers);
  if (note === undefined) return false;
  const { tenant, agent, agentNews } = note;
  if (agentNews === 'ended' || agentNews === 'retired') {
    const standing = agentNews === 'ended' ? 'gone' : agentNews;
    senders.end(standing, ({ kind, name }) => kind === 'agent' && name.tenant === tenant && name.cluster === agent);
    return false;
  }
  hear(ofAgent(note, record, present), evaluator, losses);
  return true;
}

/** Returns the oldest timestamp that is not a stale marker's (Unix ms), if there is any. */
function oldestSampleOf(record: LogRecord, maxDecodedBytes: number): number | undefined {
  let oldestMs: number | undefined;
  const note = (_series: number, timeMs: number): void => {
    oldestMs = Math.min(oldestMs ?? timeMs, timeMs);
  };
  readBody(record, maxDecodedBytes, () => ({ series: () => 0, sample: note, histogram: note, stale: () => undefined }));
  return oldestMs;
}

export interface ReplaySource {
  readonly log: RecordReader;
  readonly claim: Claim;
  readonly settings: RollupSettings;
  readonly present: Present;
  readonly memory: RulesMemory;
  readonly counting: WithoutTakenBack;
}

/**
 * Replays the samples that later evaluations need, up to and including the record `last`.
 *
 * @param watermarkMs the time (Unix ms) after which evaluations resume. The default is the record's own time.
 * @param kept the clusters that need older samples
 * @param offsetFor returns the first record that the evaluations after a time need. By default, that of the windows.
 */
export async function replayWindows(
  evaluator: SourceEvaluator,
  last: LogRecord,
  source: ReplaySource,
  watermarkMs = Infinity,
  kept?: Kept,
  offsetFor = (timeMs: number): Promise<number> => offsetOfSamples(source, timeMs - evaluator.reachMs),
): Promise<void> {
  const usualMs = Math.min(watermarkMs, last.timestampMs);
  const from = await offsetFor(usualMs);
  if (kept !== undefined && kept.fromMs < usualMs) {
    // While a lane is behind, no cluster's samples are moved into the parts of long windows.
    const lanes = evaluator.windows.longReachMs > 0 ? undefined : kept.lanes;
    await replaySamples(evaluator, { from: await offsetFor(kept.fromMs), until: from }, source, lanes);
  }
  await replaySamples(evaluator, { from, until: last.offset + 1 }, source);
}

/** Returns an offset before which no sample is newer than a time, going by the log's time. */
export function offsetOfSamples({ log, claim }: ReplaySource, timeMs: number): Promise<number> {
  return log.offsetAt(claim.topic, claim.partition, timeMs - CLOCK_SKEW_MS);
}

/** Replays the samples in a range of offsets: those of some clusters and of senders that are no pair, or all. */
export async function replaySamples(
  evaluator: SourceEvaluator,
  range: { readonly from: number; readonly until: number },
  source: ReplaySource,
  lanes?: readonly string[],
): Promise<void> {
  const { topic, partition, signal } = source.claim;
  const isWanted = ({ [HEADER.tenant]: tenant = '', [HEADER.cluster]: cluster }: LogRecord['headers']): boolean =>
    cluster === undefined || (lanes?.some((lane) => lane === tenant || lane === laneOf(tenant, cluster)) ?? true);
  for await (const batch of source.log.read({ topic, partition, ...range, isTransient: true, signal })) {
    for (const record of await source.counting(batch.records)) {
      if (isWatermark(record.headers)) loadNews(record, evaluator, source);
      else if (isWanted(record.headers)) loadRecord(record, evaluator, source);
    }
  }
}
