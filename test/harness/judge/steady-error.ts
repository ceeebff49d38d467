// One answer of a rate can be far off, because a scrape at the edge of its window was slow or is missing. Such errors
// pass with the window and change their sign, so an error that lasts is held to a much closer limit.

export interface Deviation {
  readonly atMs: number;
  /** The error as a share of the true value. It is -0.05 for an answer of 95 in place of 100. */
  readonly share: number;
}

export interface SteadyLimit {
  readonly share: number;
  /** The number of answers in a row that make an error steady. */
  readonly answers: number;
}

/** This share of the answers must be off to the same side, so that noise neither makes an error nor hides one. */
const MOST = 0.8;

/** Returns the start and the median error of the first stretch of answers that is beyond the limit. */
export function steadyErrorOf(all: readonly Deviation[], limit: SteadyLimit): Deviation | undefined {
  for (const [at, { atMs, share }] of all.entries()) {
    if (Math.abs(share) <= limit.share) continue;
    const stretch = all.slice(at, at + limit.answers).map((each) => each.share);
    const beyond = stretch.filter((each) => each * Math.sign(share) > limit.share).toSorted((a, b) => a - b);
    if (beyond.length >= MOST * limit.answers) return { atMs, share: beyond[beyond.length >> 1] ?? share };
  }
  return undefined;
}

export function describeDeviation({ share }: Deviation): string {
  return `${Math.abs(100 * share).toFixed(1)}% too ${share > 0 ? 'high' : 'low'}`;
}
