// Fills long windows without replaying days of samples, by writing the parts that a run reads.
import { type Log, topicName } from '@tandem/log';
import { compareText, fingerprintOf, type Label } from '@tandem/prometheus/series';
import { createWindow, reserve, Summary } from '@tandem/promql/window';
import { PartIndex, PartStore } from '@tandem/rollup/parts';
import {
  ByteWriter,
  coverOf,
  encodeName,
  nameToText,
  type PartSeries,
  sampleSpansOf,
  type Span,
  spanAt,
  spansOf,
  TOP_LEVEL,
  writeChunk,
  writeSummary,
} from '@tandem/rules/parts';

import { PARTITIONS, PREFIX } from '../../log.ts';
import { labelsOf, MINUTE, OFFSET_MS, SCRAPE_MS, SLOTS, valueOf } from './requests.ts';
import { INTERVAL_MS, labelsOfSlo, RATIO, type WindowName, WINDOWS } from './rules.ts';

/** The 5m ratio that every SLO recorded in the past. */
export const PAST_RATIO = 0.25;

const LONG_WINDOWS: readonly WindowName[] = ['2h', '6h', '1d', '3d', '30d'];
const KEEP_MS = WINDOWS['30d'] * MINUTE;

export interface Past {
  readonly slos: number;
  /** Scrape 0 begins here, and the parts end. Unix ms. */
  readonly originMs: number;
  /** The evaluations that read the parts, Unix ms. */
  readonly timesMs: readonly number[];
}

type Identity = Omit<PartSeries, 'samples' | 'data'>;
type Content = Pick<PartSeries, 'samples' | 'data'>;

/** Writes the parts of the counters and the recorded 5m ratios. Returns the size of a span of counters, by level. */
export async function prefill(log: Log, { slos, originMs, timesMs }: Past): Promise<readonly number[]> {
  const index = new PartIndex(log, topicName(PREFIX, 'window-index'));
  const all = Array.from({ length: slos }, (_, slo) => slo);
  let bytes = 0;
  const storeOf = (stage: string, partition: number): PartStore =>
    partStore(log, index, { stage, partition }, (more) => (bytes += more));
  const counters = all.map((slo) => Array.from({ length: SLOTS }, (_, slot) => identityOf(labelsOf(slo, slot))));
  const bytesByLevel: number[] = [];
  for (const span of spansRead(LONG_WINDOWS, timesMs, originMs)) {
    const contents = Array.from({ length: SLOTS }, (_, slot) =>
      contentOf(span, OFFSET_MS, SCRAPE_MS, (ms) => valueOf(slot, (ms - originMs - OFFSET_MS) / SCRAPE_MS)),
    );
    bytes = 0;
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const own = counters.filter((_, slo) => slo % PARTITIONS === partition);
      await storeOf('source', partition).write(span, seriesOf(own, contents), KEEP_MS);
    }
    bytesByLevel[span.level] = bytes;
  }
  const ratios = all.map((slo) => [identityOf(ratioLabels(slo))]);
  for (const span of spansRead(['30d'], timesMs, originMs)) {
    const content = contentOf(span, INTERVAL_MS, INTERVAL_MS, () => PAST_RATIO);
    await storeOf('history', 0).write(span, seriesOf(ratios, [content]), KEEP_MS);
  }
  return bytesByLevel;
}

/** Returns the size of all parts of a window, given the size of one span of each level. */
export function logBytesOf(window: WindowName, bytesByLevel: readonly number[]): number {
  if (!LONG_WINDOWS.includes(window)) return 0;
  return bytesByLevel.reduce(
    (sum, bytes, level) => sum + (bytes * WINDOWS[window] * MINUTE) / spanAt(level, 0).toMs,
    0,
  );
}

function partStore(
  log: Log,
  index: PartIndex,
  owner: { readonly stage: string; readonly partition: number },
  onBytes: (bytes: number) => void,
): PartStore {
  return new PartStore({
    log,
    index,
    topics: { deduped: topicName(PREFIX, 'deduped'), windows: topicName(PREFIX, 'windows') },
    author: { ...owner, layout: 0, writer: 'bench' },
    spread: [],
    commit: async (records) => {
      for (const { value } of records) onBytes(value?.length ?? 0);
      await log.append(records);
    },
    signal: new AbortController().signal,
    unreadable: (problem) => {
      throw new Error(problem);
    },
  });
}

/** Lower levels come first, because a summary counts only if it was written after the samples in its span. */
function spansRead(windows: readonly WindowName[], timesMs: readonly number[], untilMs: number): readonly Span[] {
  const spans = windows
    .flatMap((name) =>
      timesMs.map((ms) => coverOf({ rangeMs: WINDOWS[name] * MINUTE, offsetMs: 0, isSummarised: true }, ms)),
    )
    .flatMap((cover) => [...sampleSpansOf(cover), ...spansOf(cover.middle, TOP_LEVEL)])
    .filter(({ toMs }) => toMs <= untilMs);
  return [...new Map(spans.map((span) => [`${span.level} ${span.fromMs}`, span])).values()].sort(
    (a, b) => a.level - b.level,
  );
}

function contentOf(span: Span, offsetMs: number, stepMs: number, valueAt: (timeMs: number) => number): Content {
  const window = createWindow();
  const writer = new ByteWriter();
  const { floats } = window;
  reserve(floats, (span.toMs - span.fromMs) / stepMs);
  for (let timeMs = span.fromMs + offsetMs; timeMs <= span.toMs; timeMs += stepMs) {
    floats.times[floats.length] = timeMs;
    floats.values[floats.length++] = valueAt(timeMs);
  }
  if (span.level === 0) writeChunk(writer, window, []);
  else writeSummary(writer, new Summary().addWindow(window, 'all'));
  return { samples: floats.length, data: writer.written };
}

function* seriesOf(bySlo: readonly (readonly Identity[])[], bySlot: readonly Content[]): Generator<PartSeries> {
  for (const identities of bySlo) {
    for (const [slot, { tenant, high, low, name }] of identities.entries()) {
      const content = bySlot[slot];
      if (content !== undefined) yield { tenant, high, low, name, samples: content.samples, data: content.data };
    }
  }
}

function identityOf(labels: readonly Label[]): Identity {
  const { high, low } = fingerprintOf(labels);
  return { tenant: 'anonymous', high, low, name: encodeName(nameToText({ cluster: '', labels })) };
}

function ratioLabels(slo: number): readonly Label[] {
  return Object.entries({ __name__: `${RATIO}5m`, ...labelsOfSlo(slo), sloth_window: '5m' })
    .map(([name, value]) => ({ name, value }))
    .sort((a, b) => compareText(a.name, b.name));
}
