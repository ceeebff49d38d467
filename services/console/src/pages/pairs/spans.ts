import type { Pair, PairDetail } from '@tandem/api/pairs';

export interface Span {
  readonly replica: string;
  /** A term is `unsure` if the cluster fell vacant at an unknown time within it. */
  readonly kind: 'elected' | 'unsure' | 'silent' | 'filled';
  readonly fromMs: number;
  readonly untilMs: number;
}

interface Terms extends Omit<PairDetail, 'pair' | 'audit'> {
  readonly pair: Pick<Pair, 'elected' | 'electedAtMs' | 'heardAtMs' | 'failoverAtMs' | 'health' | 'replicas'>;
}

/** Turns elections into the spans of a time line, cut to a range. Later spans are drawn over earlier ones. */
export function spansOf(detail: Terms, fromMs: number, nowMs: number): readonly Span[] {
  return [...termsOf(detail, nowMs), ...silencesOf(detail, nowMs)]
    .map((span) => ({ ...span, fromMs: Math.max(fromMs, span.fromMs) }))
    .filter((span) => span.untilMs >= span.fromMs);
}

function termsOf({ pair, elections, isCutShort }: Terms, nowMs: number): readonly Span[] {
  const [first] = elections;
  if (first === undefined) {
    const fromMs = pair.electedAtMs ?? nowMs;
    return pair.elected === null ? [] : [{ replica: pair.elected, kind: 'elected', fromMs, untilMs: nowMs }];
  }
  const endMs = pair.elected === null ? (pair.heardAtMs ?? nowMs) : nowMs;
  const terms = elections.map(({ replica, atMs }, index): Span => {
    const next = elections[index + 1];
    return {
      replica,
      kind: next?.previous === null ? 'unsure' : 'elected',
      fromMs: atMs,
      untilMs: next?.atMs ?? endMs,
    };
  });
  if (first.previous === null || isCutShort) return terms;
  return [{ replica: first.previous, kind: 'elected', fromMs: -Infinity, untilMs: first.atMs }, ...terms];
}

function silencesOf({ pair, elections }: Terms, nowMs: number): readonly Span[] {
  const past = elections.flatMap(({ reason, replica, previous, previousHeardAtMs, atMs }): readonly Span[] => {
    if (reason !== 'failover' || previous === null || previousHeardAtMs === null) return [];
    const gap = { fromMs: previousHeardAtMs, untilMs: atMs };
    return [
      { ...gap, replica: previous, kind: 'silent' },
      { ...gap, replica, kind: 'filled' },
    ];
  });
  const elected = pair.replicas.find(({ role }) => role === 'elected');
  if (elected === undefined || (pair.failoverAtMs === null && pair.health !== 'failing')) return past;
  return [...past, { replica: elected.name, kind: 'silent', fromMs: elected.heardAtMs, untilMs: nowMs }];
}
