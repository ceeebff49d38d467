export const MINUTE_MS = 60_000;
export const SCRAPE_MS = 15_000;
export const EVALUATION_MS = 30_000;
/** The length of the long cut in a whole run. */
export const WHOLE_CUT_MS = 60 * MINUTE_MS;

export const TENANTS = { shop: ['eu', 'us', 'ap'], bank: ['north', 'south'] } as const;

export interface Cut {
  readonly cluster: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Times count from the start of the run. */
export interface Plan {
  readonly cuts: readonly Cut[];
  readonly killMs: number;
  readonly endMs: number;
}

/** The short cut and the kill fall into the long cut. */
export function planOf(cutMs: number): Plan {
  const fromMs = Math.max(MINUTE_MS, cutMs / 15);
  const at = (share: number): number => Math.round(fromMs + share * cutMs);
  return {
    cuts: [
      { cluster: 'ap', fromMs, toMs: at(1) },
      { cluster: 'us', fromMs: at(1 / 3), toMs: at(1 / 2) },
    ],
    killMs: at(2 / 3),
    endMs: at(1) + Math.max(2 * MINUTE_MS, cutMs / 10),
  };
}
