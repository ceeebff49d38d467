import { derived, duration, unlisted } from '@tandem/runtime/config';
import { z } from 'zod';

import type {
  FillChoices,
  FillSettings,
  OutOfOrderRule,
  OutOfOrderSettings,
  WatermarkSettings,
} from './output-settings.ts';
import { type ScopeConfig, scopeOf } from './override-scope.ts';

const up = (): z.ZodEnum<{ leader: 'leader'; any: 'any' }> => z.enum(['leader', 'any']);

export const fillKeys = {
  fill: z
    .boolean()
    .default(true)
    .describe(
      'Whether a scrape that the elected replica misses, for whatever reason, is filled from a standby. Without it, only the samples of the elected replica are used.',
    ),
  fill_up: up()
    .default('leader')
    .describe(
      "Selects the up series of a filled target. leader emits the elected replica's, which is 0. any emits the standby's instead, so it is 1 while either replica reaches the target. The scrape_* series always come from the elected replica.",
    ),
};

export const fillOverrideKeys = {
  fill: z.boolean().optional().describe('Overrides dedup.fill.'),
  fill_up: up().optional().describe('Overrides dedup.fill_up.'),
};

interface FillConfig {
  readonly fill: boolean;
  readonly fill_up: FillSettings['up'];
  readonly overrides: readonly (ScopeConfig & {
    readonly fill?: boolean | undefined;
    readonly fill_up?: FillSettings['up'] | undefined;
  })[];
}

export function fillChoices({ fill, fill_up, overrides }: FillConfig): Required<FillChoices> {
  return {
    fill: { enabled: fill, up: fill_up },
    fillOverrides: overrides.map((override) => ({
      ...scopeOf(override),
      settings: {
        ...(override.fill === undefined ? {} : { enabled: override.fill }),
        ...(override.fill_up === undefined ? {} : { up: override.fill_up }),
      },
    })),
  };
}

const outOfOrderRule = (): z.ZodEnum<{ drop: 'drop'; pass: 'pass' }> => z.enum(['drop', 'pass']);

export const dedupedKeys = {
  out_of_order: outOfOrderRule()
    .default('drop')
    .describe(
      'The treatment of samples that come too late to be put in order, but are not repeats. drop puts them in rejects. pass forwards those up to an hour behind their series, for targets that accept them.',
    ),
  watermark_delay: derived(duration({ min: '10s', max: '1h' }), '70s').describe(
    "The distance by which watermarks in the deduped topic trail the newest samples. Allow 10s for the senders' shards plus the slowest scrape interval, so that watermarks wait for a failover.",
  ),
  watermark_early: unlisted(
    derived(z.boolean(), 'true').describe(
      'Whether a rule group runs ahead of the watermark as soon as its senders have shown that its samples are complete. The default is false if watermark_delay is set.',
    ),
  ),
  watermark_patience: duration({ min: '10s', max: '1d' })
    .prefault('2m')
    .describe(
      "The time for which a silent cluster holds back its partition's watermark. It should be longer than a failover takes.",
    ),
};

const DEFAULT_WATERMARK_DELAY_MS = 70_000;

/** Fills in the delay. One that is set holds for every rule, unless early evaluations are asked for as well. */
export function watermarkTimingOf(written: {
  readonly watermark_delay?: number | undefined;
  readonly watermark_early?: boolean | undefined;
}): { watermark_delay: number; watermark_early: boolean } {
  const { watermark_delay: delayMs, watermark_early: isEarly = delayMs === undefined } = written;
  return { watermark_delay: delayMs ?? DEFAULT_WATERMARK_DELAY_MS, watermark_early: isEarly };
}

export const outOfOrderOverrideKeys = {
  out_of_order: outOfOrderRule().optional().describe('Overrides dedup.out_of_order.'),
};

interface DedupedConfig {
  readonly out_of_order: OutOfOrderRule;
  readonly watermark_delay: number;
  readonly watermark_patience: number;
  readonly overrides: readonly (ScopeConfig & {
    readonly out_of_order?: OutOfOrderRule | undefined;
  })[];
}

export function dedupedChoices(config: DedupedConfig): {
  readonly outOfOrder: OutOfOrderSettings;
  readonly watermark: WatermarkSettings;
} {
  const overrides = config.overrides.flatMap(({ out_of_order: rule, ...own }) =>
    rule === undefined ? [] : [{ ...scopeOf(own), rule }],
  );
  return {
    outOfOrder: { rule: config.out_of_order, overrides },
    watermark: { delayMs: config.watermark_delay, timeoutMs: config.watermark_patience },
  };
}
