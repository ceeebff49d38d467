import { launchTandem } from '@tandem/testing';

import { type Plan, WEB, WITHOUT } from '../../e2e/forward/aggregates/plan.ts';
import type { Rival } from '../../e2e/forward/aggregates/stage.ts';

export const EVERY_SCRAPE = 'Tandem at every scrape';

/** A second Tandem, whose only target gets aggregates at the scrape interval. */
export function everyScrape({ scrapeMs }: Plan): Rival {
  const aggregates = { aggregate_interval: `${scrapeMs}ms`, aggregate: [{ match: [WEB], without: WITHOUT }] };
  return {
    name: EVERY_SCRAPE,
    launch: (url) =>
      launchTandem({ command: 'up', config: JSON.stringify({ forward: { targets: [{ url, ...aggregates }] } }) }),
  };
}
