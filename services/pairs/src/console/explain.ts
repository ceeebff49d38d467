import { atOnce } from '@tandem/admin/console/at-once';
import { limitedLog } from '@tandem/admin/console/limited-log';
import type { AdminContext } from '@tandem/admin/context';
import { Refused } from '@tandem/admin/refused';
import { parseSelector } from '@tandem/admin/text/series-selector';
import type { PairName, SampleExplanation, SampleFate, SeriesChoice } from '@tandem/api/pairs';
import { parseTime } from '@tandem/runtime/config';
import { z } from 'zod';

import type { PairsConfig } from '../config.ts';
import { explainSettings, findExplanation, SeveralSeries } from '../explain/explain.ts';
import { conclusion, type Explanation, originText } from '../explain/explanation.ts';
import { formatValue } from '../explain/samples.ts';
import { plainVerdictText, verdictText } from '../explain/verdict-text.ts';
import { isEmitted } from '../explain/verdict.ts';
import { haTopics } from '../topics.ts';
import { seriesChoice } from './series-choice.ts';

const QUERY = z.object({
  series: z.string().trim().default(''),
  time: z.string(),
  /** Seconds. */
  window: z.coerce.number().min(1).max(600).default(30),
  offsets: z.stringbool().default(false),
});

/** The default of `tandem ha explain --search`. */
const SEARCH_MS = 600_000;
/** Each search decodes minutes of a cluster's samples. */
const MAX_SEARCHES = 2;
const MAX_SAMPLES = 500;

type Explain = (
  name: PairName,
  query: URLSearchParams,
  signal: AbortSignal,
) => Promise<SampleExplanation | SeriesChoice>;

/** Answers as `tandem ha explain` does. */
export function sampleExplainer({ log, config, stopping }: AdminContext<PairsConfig>): Explain {
  const limited = atOnce(MAX_SEARCHES, 'Other searches are running. Try again in a moment.');
  return async ({ tenant, cluster }, query, signal) => {
    const { series, time, window, offsets } = QUERY.parse(Object.fromEntries(query));
    const selector = parseSelector(series === '' ? '{}' : series);
    const timeMs = parseTime(time.trim());
    if (!selector.ok) throw new Refused(400, `Cannot read the series: ${selector.problem}.`);
    if (timeMs === undefined) throw new Refused(400, 'Cannot read the time: give it in RFC 3339 or in Unix seconds.');
    const question = {
      tenant,
      cluster,
      matchers: selector.matchers,
      timeMs,
      windowMs: window * 1000,
      searchMs: SEARCH_MS,
    };
    const reader = limitedLog(log, [signal, stopping]);
    const topics = haTopics(config().stream.kafka.topic_prefix);
    const found = await limited(() => findExplanation(reader, topics, question, explainSettings(config()))).catch(
      choiceOf,
    );
    if ('choices' in found) return found;
    const { explanation, notes } = found;
    const fates = fatesOf(explanation, offsets).toSorted(
      (a, b) => Math.abs(a.timeMs - timeMs) - Math.abs(b.timeMs - timeMs),
    );
    return {
      series: explanation.series,
      conclusion: conclusion(explanation),
      samples: fates.slice(0, MAX_SAMPLES).toSorted((a, b) => a.timeMs - b.timeMs),
      notes: fates.length > MAX_SAMPLES ? [...notes, `Only the nearest ${MAX_SAMPLES} samples are listed.`] : notes,
    };
  };
}

function choiceOf(error: unknown): SeriesChoice {
  if (error instanceof SeveralSeries) return seriesChoice(error.names);
  throw error;
}

function fatesOf({ copies, unmatched, partition }: Explanation, hasOffsets: boolean): readonly SampleFate[] {
  const describe = hasOffsets ? verdictText : plainVerdictText;
  return [
    ...copies.map((copy) => ({
      timeMs: copy.timestampMs,
      value: formatValue(copy),
      replica: copy.replica,
      isEmitted: isEmitted(copy.verdict),
      reason: describe(copy.verdict, partition),
    })),
    ...unmatched.map((output) => ({
      timeMs: output.timestampMs,
      value: formatValue(output),
      isEmitted: true,
      reason: originText(output),
      replica: output.origin === 'made-by-dedup' ? null : output.replica,
    })),
  ];
}
