import { seriesName, type TracedSample } from '../../data/traced-samples.ts';
import { SCRAPE_INTERVAL_MS, type Scraper, seriesOfTarget } from '../../load/scraper.ts';
import { Findings } from '../findings.ts';
import type { LogContents } from './contents.ts';

export interface FillResult {
  readonly findings: readonly string[];
  /** The number of filled samples. */
  readonly filled: number;
  /** `epoch replica reason`, in order. */
  readonly elections: readonly string[];
}

interface FillAudit {
  readonly cluster: string;
  readonly targets: readonly string[];
  readonly scrapers: readonly Pick<Scraper, 'sent'>[];
}

/** A step can be half an interval longer at a change of replica. */
const WIDEST_MS = 1.5 * SCRAPE_INTERVAL_MS;

/**
 * Checks that each series runs from the first scrape to the last in order, without duplicates, gaps or stale markers,
 * and holds only scraped samples.
 */
export function auditFill(contents: LogContents, { cluster, targets, scrapers }: FillAudit): FillResult {
  const findings = new Findings();
  const isFill = ({ headers }: LogContents['deduped'][number]): boolean => headers.fill !== undefined;
  const filled = contents.deduped.filter(isFill).reduce((sum, { samples }) => sum + samples.length, 0);
  const all = contents.deduped.flatMap(({ samples }) => samples);
  for (const target of targets) {
    const series = seriesName(cluster, seriesOfTarget(target));
    const own = all.filter((sample) => sample.series === series);
    if (own.length === 0) findings.add('no samples', series);
    auditSeries(own, scrapers, findings);
    auditEnds(own, timesOf(series, scrapers), findings);
  }
  const elections = contents.elections.map(({ value }) => `${value.epoch} ${value.replica} ${value.reason}`);
  return { findings: findings.lines, filled, elections };
}

function auditSeries(own: readonly TracedSample[], scrapers: FillAudit['scrapers'], findings: Findings): void {
  for (const [i, { series, timestampMs, value }] of own.entries()) {
    const at = `${series}@${timestampMs}=${value}`;
    const beforeMs = own[i - 1]?.timestampMs ?? timestampMs - SCRAPE_INTERVAL_MS;
    if (Number.isNaN(value)) findings.add('a stale marker', at);
    else if (!scrapers.some(({ sent }) => sent.has(at))) findings.add('not scraped', at);
    if (timestampMs <= beforeMs) findings.add('not in order', at);
    else if (timestampMs - beforeMs < SCRAPE_INTERVAL_MS / 2) findings.add('too close', `${at} after ${beforeMs}`);
    if (timestampMs - beforeMs > WIDEST_MS) findings.add('a gap', `${at} after ${beforeMs}`);
  }
}

/** Comparing neighbours cannot reveal a series that starts late or ends early. */
function auditEnds(own: readonly TracedSample[], scrapedMs: readonly number[], findings: Findings): void {
  const [first, last] = [own[0], own.at(-1)];
  if (first === undefined || last === undefined) return;
  const [fromMs, untilMs] = [Math.min(...scrapedMs), Math.max(...scrapedMs)];
  if (first.timestampMs - fromMs > WIDEST_MS)
    findings.add('begins late', `${first.series}@${first.timestampMs} after ${fromMs}`);
  if (untilMs - last.timestampMs > WIDEST_MS)
    findings.add('ends early', `${last.series}@${last.timestampMs} before ${untilMs}`);
}

function timesOf(series: string, scrapers: FillAudit['scrapers']): readonly number[] {
  const prefix = `${series}@`;
  const keys = scrapers.flatMap(({ sent }) => [...sent].filter((key) => key.startsWith(prefix)));
  return keys.map((key) => parseInt(key.slice(prefix.length)));
}
