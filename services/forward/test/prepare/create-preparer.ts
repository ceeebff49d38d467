import { ClassicOrigins } from '../../src/prepare/classic-origins.ts';
import { FamilyCache } from '../../src/prepare/family-cache.ts';
import { Preparer, type PreparerOptions } from '../../src/prepare/preparer.ts';

export const METADATA = { send: true, sendIntervalMs: 60_000, maxSamplesPerSend: 2000 };

export const NOW_MS = 10_000;

/** Creates a preparer for a target that takes everything, unless `settings` say otherwise. */
export function createPreparer(
  settings: Partial<PreparerOptions['target']> = {},
  families = new FamilyCache(),
): Preparer {
  const target = {
    queue: { sampleAgeLimitMs: 0 },
    tenancy: { isInRequest: false, label: undefined, ids: new Map(), only: undefined },
    relabelingOf: () => undefined,
    metadata: METADATA,
    sendExemplars: true,
    sendNativeHistograms: true,
    unfit: new Set<never>(),
    takesSingleSamples: false,
    ...settings,
  };
  const origins = new ClassicOrigins(() => NOW_MS);
  return new Preparer({ target, families, origins, maxDecodedBytes: 1_048_576, now: () => NOW_MS });
}
