// Finds the form in which a metric can be sent rightly.
import { kindByName, type MetricKind } from '../entries/index.ts';
import type { Evidence, Movement } from './evidence.ts';
import { asAggregated, type Form, isRaw, MAX_SCRAPE_MS, type Raw, type Typed } from './form.ts';
import type { Declaration } from './known-types.ts';

export interface MetricFacts extends Declaration {
  readonly name: string;
  readonly entryType: MetricKind | undefined;
  /** The target's `aggregate_interval`, if it has one. */
  readonly minIntervalMs: number | undefined;
  /** Whether metadata would have come by now. */
  readonly mayGoByName: boolean;
  /** Whether there is no later look, so that a failover's uneven steps cannot be waited out. */
  readonly isOnlyLook?: boolean;
  /** The form that it has been given before. */
  readonly standing: Form | undefined;
}

const MIN_INTERVAL_MS = 1000;
const UNTYPED: Raw = { misfit: 'untyped' };
const CONTRADICTED: Raw = { misfit: 'contradicted' };

/** Returns `undefined` if it is too early to tell. */
export function findForm(facts: MetricFacts, { timing, movement }: Evidence): Form | undefined {
  if (timing.isMixed) return { misfit: 'mixed' };
  if (timing.isOld) return { misfit: 'old' };
  const seenMs = timing.scrapeMs;
  if (seenMs === undefined) return undefined;
  if (seenMs > MAX_SCRAPE_MS) return { misfit: 'slow' };
  const type = findType(facts, movement);
  if (type === undefined || isRaw(type)) return type;
  if (!timing.spansTwoSteps(seenMs)) return undefined;
  const isEven =
    timing.isEven(intervalOf(seenMs, facts.minIntervalMs)) || (facts.isOnlyLook === true && timing.hasBeat);
  if (!isEven && type.kind === 'counter') return { misfit: 'uneven' };
  const knownMs = asAggregated(facts.standing)?.scrapeMs ?? seenMs;
  const scrapeMs = isEven && Math.abs(seenMs - knownMs) > knownMs / 10 ? seenMs : knownMs;
  return { ...type, scrapeMs, intervalMs: intervalOf(scrapeMs, facts.minIntervalMs) };
}

/** Returns the first multiple of a scrape interval that about reaches the target's interval. */
export function intervalOf(scrapeMs: number, minIntervalMs = MIN_INTERVAL_MS): number {
  return Math.max(1, Math.ceil(minIntervalMs / scrapeMs - 0.1)) * scrapeMs;
}

/**
 * The entry decides, then metadata, and only then the name. Metadata and values are forgotten at a restart, so what
 * they have once shown stays.
 */
export function findType(facts: MetricFacts, movement: Movement): Typed | Raw | undefined {
  const { entryType, declared, standing } = facts;
  const known = asAggregated(standing);
  // Metadata names no job, so it may be that of another exporter. Alone it overturns nothing that was certain.
  const isBorneOut = declared === 'gauge' ? movement.goesDown : movement.keepsRising;
  const stated = movement.stated ?? entryType ?? (known?.isCertain !== true || isBorneOut ? declared : undefined);
  if (stated === 'counter' || stated === 'gauge') return { kind: stated, isCertain: true };
  if (known?.isCertain === true) return { kind: known.kind, isCertain: true };
  if (known?.kind === 'counter') return movement.goesDown ? CONTRADICTED : { kind: 'counter', isCertain: false };
  if (known?.kind === 'gauge')
    return movement.keepsRising ? CONTRADICTED : { kind: 'gauge', isCertain: movement.goesDown };
  if (isRaw(standing) && standing.misfit === 'contradicted') return standing;
  if (!facts.mayGoByName) return undefined;
  return declared === 'both' ? UNTYPED : typeByName(facts, movement);
}

function typeByName({ name, hasPartner, standing }: MetricFacts, movement: Movement): Typed | Raw {
  // Values that stand still do not undo an earlier doubt.
  const isFirstLook = standing === undefined;
  if (kindByName(name) === 'gauge') {
    if (movement.goesDown) return { kind: 'gauge', isCertain: true };
    return isFirstLook && !movement.hasRisen ? { kind: 'gauge', isCertain: false } : UNTYPED;
  }
  if (movement.goesDown) return CONTRADICTED;
  const counts = name.endsWith('_total')
    ? movement.mostlyRises || (isFirstLook && movement.isAllZero)
    : name.endsWith('_bucket') || hasPartner;
  return counts ? { kind: 'counter', isCertain: false } : UNTYPED;
}
