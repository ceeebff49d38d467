import { formatSeconds, UNKNOWN } from '@tandem/api/format';
import type { JSX } from 'preact';

import { useNow } from '../live/hooks.ts';
import { localRfc3339, splitAtTimes } from '../local-time.ts';

const DATE_AND_TIME = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium' });

/** Shows how long ago or how far ahead a time (Unix ms) is, and keeps counting. */
export function RelativeTime({ timeMs }: { readonly timeMs: number | null }): JSX.Element {
  const seconds = Math.round(((timeMs ?? 0) - useNow()) / 1000);
  if (timeMs === null) return <>{UNKNOWN}</>;
  const date = new Date(timeMs);
  return (
    <time dateTime={date.toISOString()} title={DATE_AND_TIME.format(date)}>
      {seconds > 0 ? `in ${formatSeconds(seconds)}` : `${formatSeconds(-seconds)} ago`}
    </time>
  );
}

const CLOCK = { hour: 'numeric', minute: '2-digit', second: '2-digit' } as const;
const DATE = { year: 'numeric', month: 'short', day: 'numeric' } as const;

interface ClockProps {
  readonly timeMs: number;
  /** Adds the milliseconds, which tell samples apart. */
  readonly isExact?: boolean;
}

/** Shows a time (Unix ms) in the browser's zone. */
export function ClockTime({ timeMs, isExact = false }: ClockProps): JSX.Element {
  const date = new Date(timeMs);
  const isToday = date.toDateString() === new Date().toDateString();
  const format = { ...CLOCK, ...(!isToday && DATE), ...(isExact && ({ fractionalSecondDigits: 3 } as const)) };
  return (
    <time dateTime={date.toISOString()} title={localRfc3339(timeMs)}>
      {date.toLocaleString(undefined, format)}
    </time>
  );
}

/** Shows a sentence of the server with its times in the browser's zone. */
export function Sentence({
  text,
  isExact = false,
}: {
  readonly text: string;
  readonly isExact?: boolean;
}): JSX.Element {
  const parts = splitAtTimes(text);
  return <>{parts.map((part) => (typeof part === 'string' ? part : <ClockTime timeMs={part} isExact={isExact} />))}</>;
}

export function TimeZoneNote(): JSX.Element {
  return <small class="muted">Times are in your browser’s zone, {DATE_AND_TIME.resolvedOptions().timeZone}.</small>;
}
