import { CommandExit } from '@tandem/admin/command-exit';
import { defined } from '@tandem/admin/defined';
import { readValue } from '@tandem/admin/operation/arguments';
import type { Answer, Host } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { formatFields, formatTable } from '@tandem/admin/terminal/output';
import { formatSpan, formatTime, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import { type ElectionSettings, settingsResolver } from '@tandem/dedup/election';
import type { RecordReader } from '@tandem/log';
import { formatDuration } from '@tandem/runtime/config';

import { dedupSettingsOf, type PairsConfig } from '../config.ts';
import type { HaTopics } from '../topics.ts';
import type { ReplayedElection, ReplayOutcome } from '../what-if/election-replay.ts';
import type { ProgressListener } from '../what-if/replay-records.ts';
import { compareSettings, type Replayed, type WhatIf, type WhatIfQuery } from '../what-if/what-if.ts';
import { topicsOf } from './on-topics.ts';
import type { WHAT_IF } from './parameters.ts';

export function haWhatIf(args: Arguments<typeof WHAT_IF>, host: Host<PairsConfig>): Promise<Answer> {
  const { failoverTimeout: timeout, failoverSampleTimeoutMs, handover } = args;
  const failoverTimeoutMs =
    timeout === undefined || timeout === 'auto' ? timeout : readValue('duration', '--failover-timeout', timeout);
  const changes = defined({ failoverTimeoutMs, failoverSampleTimeoutMs, handover } as const);
  if (Object.keys(changes).length === 0) {
    const expected = '--failover-timeout, --failover-sample-timeout, --handover or --no-handover';
    throw CommandExit.usage(`nothing to compare with: expected ${expected}`);
  }
  const onProgress = progressLines({ doing: 'replaying', write: console.error, now: Date.now });
  return host.withLog((site) => {
    const { elections, overrides = [] } = dedupSettingsOf(site.config);
    const settingsOf = settingsResolver(elections, overrides);
    return whatIf(site.log, topicsOf(site), { ...args, settingsOf, changes, onProgress });
  });
}

export async function whatIf(reader: RecordReader, topics: HaTopics, query: WhatIfQuery): Promise<Answer> {
  const { result, notes } = await compareSettings(reader, topics, query);
  return { result: whatIfJson(result), text: whatIfText(result), notes };
}

function whatIfJson(result: WhatIf): object {
  const { name, location, fromMs, untilMs, read, electedAtStart, configured, other } = result;
  return {
    tenant: name.tenant,
    cluster: name.cluster,
    topic: location.of,
    partition: location.partition,
    from: rfc3339(fromMs),
    until: rfc3339(untilMs),
    records: read.judged,
    first_record: rfc3339(read.firstMs),
    last_record: rfc3339(read.lastMs),
    elected_at_start: electedAtStart?.replica ?? null,
    epoch_at_start: electedAtStart?.epoch ?? null,
    pinned_at_start: electedAtStart?.pinned ?? false,
    configured: replayJson(configured),
    what_if: replayJson(other),
    difference: {
      elections: other.outcome.electionCount - configured.outcome.electionCount,
      flaps: other.outcome.flaps - configured.outcome.flaps,
      longest_gap_seconds: seconds(difference(configured.outcome.longestGapMs, other.outcome.longestGapMs)),
    },
  };
}

/** The top-level settings are those at the end of the range. `settings` lists all of them. */
function replayJson({ spans, outcome }: Replayed): unknown {
  return {
    ...settingsJson((spans.at(-1) ?? spans[0]).settings),
    settings: spans.map(({ fromOffset, settings }) => ({ from_offset: fromOffset, ...settingsJson(settings) })),
    elections: outcome.electionCount,
    flaps: outcome.flaps,
    longest_gap_seconds: seconds(outcome.longestGapMs),
    longest_gap_from: rfc3339(outcome.longestGapFromMs),
    newest_elections: outcome.elections.map(({ timeMs, from, to, reason, detail, silenceMs, offset }) => ({
      time: rfc3339(timeMs),
      from,
      to,
      reason,
      detail,
      silence_seconds: seconds(silenceMs),
      offset,
    })),
  };
}

function settingsJson(settings: ElectionSettings): object {
  return {
    failover_timeout_seconds: settings.failoverTimeoutMs / 1000,
    failover_timeout_learned: settings.learned !== null,
    handover: settings.handover.enabled,
    failover_sample_timeout_seconds: settings.failoverSampleTimeoutMs / 1000,
  };
}

function seconds(spanMs: number | null): number | null {
  return spanMs === null ? null : spanMs / 1000;
}

function difference(configured: number | null, other: number | null): number | null {
  return configured === null || other === null ? null : other - configured;
}

function whatIfText(result: WhatIf): string {
  const { configured, other } = result;
  return [
    formatFields(summaryFields(result)),
    formatTable(['REPLAYED', 'CONFIGURED', 'WHAT-IF', 'DIFFERENCE'], comparison(configured, other)),
    electionsText('as configured', configured.outcome, result.location.partition),
    electionsText('what if', other.outcome, result.location.partition),
  ].join('\n\n');
}

type Field = readonly [name: string, value: string];

function summaryFields({ name, location, fromMs, untilMs, read, electedAtStart }: WhatIf): readonly Field[] {
  const { firstMs, lastMs, judged } = read;
  const { replica = 'unknown', epoch, pinned = false } = electedAtStart ?? {};
  const elected = `${replica}${epoch === undefined ? '' : ` (epoch ${epoch}${pinned ? ', pinned' : ''})`}`;
  return [
    ['cluster', name.cluster],
    ['tenant', name.tenant],
    ['range', `${formatTime(fromMs)} to ${formatTime(untilMs)} (${formatSpan(untilMs - fromMs)})`],
    [
      location.of === 'samples' ? 'records' : 'heartbeats',
      `${judged}${judged === 0 ? '' : `, ${formatTime(firstMs)} to ${formatTime(lastMs)}`}`,
    ],
    ['elected at start', elected],
  ];
}

function comparison(a: Replayed, b: Replayed): readonly (readonly string[])[] {
  const setting = (name: string, ...accessors: SettingText): readonly string[] =>
    settingRow(name, [a.spans, b.spans], accessors);
  const count = (name: string, key: 'electionCount' | 'flaps'): readonly string[] => [
    name,
    String(a.outcome[key]),
    String(b.outcome[key]),
    signed(b.outcome[key] - a.outcome[key], String),
  ];
  const gap = (value: number | null): string => (value === null ? NOTHING : formatSpan(value));
  return [
    setting('failover timeout', timeoutText, fixedTimeoutMs),
    setting(
      'failover sample timeout',
      ({ failoverSampleTimeoutMs }) => formatDuration(failoverSampleTimeoutMs),
      ({ failoverSampleTimeoutMs }) => failoverSampleTimeoutMs,
    ),
    setting('handover', onOrOff, () => null),
    count('elections', 'electionCount'),
    count('flaps', 'flaps'),
    [
      'longest gap',
      gap(a.outcome.longestGapMs),
      gap(b.outcome.longestGapMs),
      signedSpan(difference(a.outcome.longestGapMs, b.outcome.longestGapMs) ?? 0),
    ],
    ['longest gap from', formatTime(a.outcome.longestGapFromMs), formatTime(b.outcome.longestGapFromMs), NOTHING],
  ];
}

type SettingText = readonly [
  text: (settings: ElectionSettings) => string,
  measureMs: (settings: ElectionSettings) => number | null,
];

/** Compares a setting across both replays. A change within the range is shown as `30s → 10s`. */
function settingRow(
  name: string,
  [a, b]: readonly [Replayed['spans'], Replayed['spans']],
  [text, measureMs]: SettingText,
): readonly string[] {
  const texts = [a, b].map((spans) => {
    const all = spans.map(({ settings }) => text(settings));
    return all.filter((value, index) => value !== all[index - 1]).join(' → ');
  });
  // A difference is shown only if it is constant over the range.
  const differences = new Set(
    a.map(({ settings }, index) => difference(measureMs(settings), measureMs((b[index] ?? b[0]).settings))),
  );
  const [differenceMs = null] = differences.size === 1 ? differences : [];
  return [name, ...texts, differenceMs === null ? NOTHING : signed(differenceMs, formatSignedDuration)];
}

function timeoutText({ learned, failoverTimeoutMs }: ElectionSettings): string {
  if (learned === null) return formatDuration(failoverTimeoutMs);
  return `auto (${formatDuration(learned.leastMs)} to ${formatDuration(learned.mostMs)})`;
}

/** A learned timeout has no fixed value to compare. */
function fixedTimeoutMs({ learned, failoverTimeoutMs }: ElectionSettings): number | null {
  return learned === null ? failoverTimeoutMs : null;
}

function onOrOff({ handover }: ElectionSettings): string {
  return handover.enabled ? 'on' : 'off';
}

function formatSignedDuration(durationMs: number): string {
  return durationMs < 0 ? `-${formatDuration(-durationMs)}` : formatDuration(durationMs);
}

function signedSpan(spanMs: number): string {
  return signed(spanMs, formatSpan);
}

function signed(value: number, format: (value: number) => string): string {
  if (value === 0) return NOTHING;
  return value > 0 ? `+${format(value)}` : format(value);
}

function electionsText(title: string, { elections, electionCount }: ReplayOutcome, partition: number): string {
  if (electionCount === 0) return `No elections, ${title}.`;
  const truncation = elections.length < electionCount ? ` (the newest ${elections.length} of ${electionCount})` : '';
  const rows = elections.map((election) => electionRow(election, partition));
  const head = ['TIME', 'FROM', 'TO', 'REASON', 'SILENCE', 'PARTITION/OFFSET'];
  return `Elections, ${title}${truncation}:\n\n${formatTable(head, rows)}`;
}

function electionRow(
  { timeMs, from, to, reason, detail, silenceMs, offset }: ReplayedElection,
  partition: number,
): readonly string[] {
  const silence = silenceMs === null ? NOTHING : formatSpan(silenceMs);
  return [
    formatTime(timeMs),
    from ?? NOTHING,
    to,
    detail === null ? reason : `${reason} (${detail})`,
    silence,
    `${partition}/${offset}`,
  ];
}

interface ProgressOptions {
  /** The activity, such as `replaying`. */
  readonly doing: string;
  readonly write: (line: string) => void;
  /** Unix ms. */
  readonly now: () => number;
}

/** This also delays the first line, so that quick runs print nothing. */
const PROGRESS_INTERVAL_MS = 2000;

/** Prints the progress at most every two seconds. */
export function progressLines({ doing, write, now }: ProgressOptions): ProgressListener {
  let reportedMs = now();
  return (done) => {
    const nowMs = now();
    if (nowMs - reportedMs < PROGRESS_INTERVAL_MS) return;
    reportedMs = nowMs;
    write(`${doing}: ${Math.floor(Math.min(1, done) * 100)} %`);
  };
}
