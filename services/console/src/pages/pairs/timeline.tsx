import { formatSeconds } from '@tandem/api/format';
import type { PairDetail } from '@tandem/api/pairs';
import { Fragment, type JSX } from 'preact';

import { useNow } from '../../live/hooks.ts';
import { ClockTime } from '../../ui/times.tsx';
import { type Span, spansOf } from './spans.ts';

const MEANINGS: Readonly<Record<Span['kind'], string>> = {
  elected: 'elected',
  silent: 'elected but silent',
  filled: 'filled in from the log',
  unsure: 'elected until the cluster fell silent',
};
/** In percent of the range. A gap of seconds must stay visible in a day. */
const MIN_WIDTH = 0.4;

/** A lane for each replica. A young cluster's time line begins with its first election. */
export function Timeline({
  detail,
  rangeMs,
}: {
  readonly detail: PairDetail;
  readonly rangeMs: number;
}): JSX.Element | null {
  const nowMs = Math.max(useNow(), detail.elections.at(-1)?.atMs ?? 0);
  const spans = spansOf(detail, nowMs - rangeMs, nowMs);
  if (spans.length === 0) return null;
  const fromMs = Math.min(nowMs - 1000, ...spans.map((span) => span.fromMs));
  const names = new Set([...detail.pair.replicas.map(({ name }) => name), ...spans.map(({ replica }) => replica)]);
  const percentOf = (timeMs: number): number => ((timeMs - fromMs) / (nowMs - fromMs)) * 100;
  const bar = (span: Span): JSX.Element => {
    const width = Math.max(MIN_WIDTH, percentOf(span.untilMs) - percentOf(span.fromMs));
    return (
      <rect
        class={`span-${span.kind}`}
        x={`${Math.max(0, percentOf(span.untilMs) - width)}%`}
        width={`${width}%`}
        height="100%"
      >
        <title>{`${MEANINGS[span.kind]} for ${formatSeconds((span.untilMs - span.fromMs) / 1000)}`}</title>
      </rect>
    );
  };
  return (
    <div class="timeline">
      {[...names].toSorted().map((name) => {
        const own = spans.filter(({ replica }) => replica === name);
        return (
          <Fragment key={name}>
            <bdi title={name}>{name}</bdi>
            <svg role="img" aria-label={`${name}: elected for ${formatSeconds(electedSeconds(own))}`}>
              {own.map(bar)}
            </svg>
          </Fragment>
        );
      })}
      <small class="axis muted">
        <ClockTime timeMs={fromMs} />
        <ClockTime timeMs={(fromMs + nowMs) / 2} />
        <span>now</span>
      </small>
      <small class="legend muted">
        {[...new Set(spans.map(({ kind }) => kind))].map((kind) => (
          <span key={kind} class={`span-${kind}`}>
            {MEANINGS[kind]}
          </span>
        ))}
      </small>
    </div>
  );
}

function electedSeconds(spans: readonly Span[]): number {
  return spans.reduce((sum, { kind, fromMs, untilMs }) => sum + (kind === 'elected' ? untilMs - fromMs : 0), 0) / 1000;
}
