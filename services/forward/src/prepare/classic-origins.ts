import type { Fingerprint } from '@tandem/prometheus/series';

import { RecentMap } from './recent-map.ts';

/** The times of the first and the last sample, Unix ms. */
interface Span {
  readonly fromMs: number;
  toMs: number;
}

interface Origins {
  sent: Span | undefined;
  converted: Span | undefined;
  /** Whether the sender's last sample was a stale marker. */
  hasEnded: boolean;
}

const MAX_REMEMBERED = 250_000;
/** A histogram of 12:01:00 is not converted if its classic series have come up to 12:00:00, because theirs will follow. */
const AHEAD_MS = 60_000;

/**
 * Decides whether a target gets the samples of classic series from their sender or by conversion, so that it never gets
 * both. The sender's own count, unless conversion has given that time already. A record that is read again gets the
 * same decision. Fingerprints leave out `le`, so the buckets of a histogram go together however it is spelled.
 */
export class ClassicOrigins {
  readonly #origins: RecentMap<Origins>;
  /** The buckets of a histogram mostly follow one another, and then need no further look-up. */
  #last: (Fingerprint & { readonly tenant: string; readonly origins: Origins }) | undefined;

  constructor(now: () => number) {
    this.#origins = new RecentMap(MAX_REMEMBERED, now);
  }

  /** Notes a sample of the sender's, and returns whether conversion has given it already. */
  wasConverted(tenant: string, series: Fingerprint, timestampMs: number, isStale: boolean): boolean {
    const origins = this.#originsOf(tenant, series);
    origins.sent = extended(origins.sent, timestampMs, origins.converted);
    if (timestampMs === origins.sent.toMs) origins.hasEnded = isStale;
    return covers(origins.converted, timestampMs);
  }

  /** Returns whether conversion is to give a sample, and notes it if so. */
  claim(tenant: string, series: Fingerprint, timestampMs: number): boolean {
    const origins = this.#originsOf(tenant, series);
    if (covers(origins.converted, timestampMs)) return true;
    if (covers(origins.sent, timestampMs, origins.hasEnded ? 0 : AHEAD_MS)) return false;
    origins.converted = extended(origins.converted, timestampMs, origins.sent);
    return true;
  }

  #originsOf(tenant: string, { high, low }: Fingerprint): Origins {
    const last = this.#last;
    if (last?.high === high && last.low === low && last.tenant === tenant) return last.origins;
    const key = `${tenant} ${high} ${low}`;
    const origins = this.#origins.get(key) ?? { sent: undefined, converted: undefined, hasEnded: false };
    this.#origins.set(key, origins);
    this.#last = { high, low, tenant, origins };
    return origins;
  }
}

function covers(span: Span | undefined, timestampMs: number, moreMs = 0): boolean {
  return span !== undefined && timestampMs >= span.fromMs && timestampMs <= span.toMs + moreMs;
}

/** A span begins anew if the other origin has taken over in between. */
function extended(span: Span | undefined, timestampMs: number, other: Span | undefined): Span {
  const isInterrupted = span !== undefined && other !== undefined && span.toMs < other.toMs && other.toMs < timestampMs;
  if (span === undefined || isInterrupted) return { fromMs: timestampMs, toMs: timestampMs };
  span.toMs = Math.max(span.toMs, timestampMs);
  return span;
}
