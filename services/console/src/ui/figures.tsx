import type { ComponentChildren, JSX } from 'preact';

import type { Finding, Health } from '../api/common.ts';
import { formatSeconds, UNKNOWN } from '../format.ts';
import { useNow } from '../live/hooks.ts';

/** Its text must say what its colour does. */
export function Badge({
  health,
  children,
}: {
  readonly health: Health;
  readonly children: ComponentChildren;
}): JSX.Element {
  return <span class={`badge ${health}`}>{children}</span>;
}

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

/** Shows a time (Unix ms) in the browser's zone. */
export function ClockTime({ timeMs }: { readonly timeMs: number }): JSX.Element {
  const date = new Date(timeMs);
  const isToday = date.toDateString() === new Date().toDateString();
  const text = date.toLocaleString(undefined, { timeStyle: 'medium', ...(!isToday && { dateStyle: 'medium' }) });
  return (
    <time dateTime={date.toISOString()} title={date.toISOString()}>
      {text}
    </time>
  );
}

/** A small chart from zero up. It is decoration, so the current figure must stand beside it. */
export function Sparkline({ values }: { readonly values: readonly number[] }): JSX.Element {
  const top = Math.max(1e-9, ...values);
  const points = values.map((value, at) => `${(at / Math.max(1, values.length - 1)) * 100},${23 - (value / top) * 21}`);
  return (
    <svg class="sparkline" viewBox="0 0 100 24" preserveAspectRatio="none" aria-hidden="true">
      {values.length > 1 && <polygon points={`0,24 ${points.join(' ')} 100,24`} />}
      <polyline points={points.join(' ')} />
    </svg>
  );
}

export function Findings({ findings }: { readonly findings: readonly Finding[] }): JSX.Element {
  return (
    <ul class="findings">
      {findings.map(({ health, problem, remedy, link }) => (
        <li key={problem}>
          <Badge health={health}>{health}</Badge>
          <div>
            <strong>{link === undefined ? problem : <a href={link}>{problem}</a>}</strong>
            <p class="muted">{remedy}</p>
          </div>
        </li>
      ))}
    </ul>
  );
}

/** Shows label pairs as chips. */
export function Labels({ labels }: { readonly labels: readonly (readonly [string, string])[] }): JSX.Element {
  return (
    <span class="labels">
      {labels.map(([name, value]) => (
        <span class="label" key={name}>
          <span class="muted">{name}=</span>
          <bdi>{value}</bdi>
        </span>
      ))}
    </span>
  );
}
