import { launchTandem } from '@tandem/testing';

import { type Plan, WEB, WITHOUT } from '../../e2e/forward/aggregates/plan.ts';
import type { Rival } from '../../e2e/forward/aggregates/stage.ts';

/** It does what vmagent does: its only target gets aggregates, at vmagent's interval. It may elect the other replica. */
export function secondTandem({ commonMs }: Plan): Rival {
  const aggregates = { aggregate_interval: `${commonMs}ms`, aggregate: [{ match: [WEB], without: WITHOUT }] };
  return {
    name: `Tandem every ${commonMs / 1000} s`,
    launch: (url) =>
      launchTandem({ command: 'up', config: JSON.stringify({ forward: { targets: [{ url, ...aggregates }] } }) }),
  };
}
