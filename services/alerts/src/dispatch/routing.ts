import { buildRoutes, GroupTable, Inhibitor, type Integration, type Route, TimeIntervals } from '@tandem/alertmanager';
import { type AlertmanagerConfig, inhibitRules, namedTimeIntervals, routeSpec } from '@tandem/alertmanager/config';

import type { Grouping } from '../state/alerts-state.ts';

/** A loaded alertmanager.yml and its integrations. A reload replaces it as a whole. */
export interface AlertsConfig {
  readonly config: AlertmanagerConfig;
  /** Identifies the configuration. All instances of a cluster should have the same hash. */
  readonly hash: string;
  /** Integrations by receiver name. Receivers that no route uses may be absent. */
  readonly integrations: ReadonlyMap<string, readonly Integration[]>;
}

/** The routes, groups and muting rules built from one configuration. */
export interface Routing extends AlertsConfig, Grouping {
  readonly root: Route;
  readonly times: TimeIntervals;
}

/** Compiles a configuration. The groups stay empty until a dispatcher starts on them. */
export function createRouting({ config, hash, integrations }: AlertsConfig): Routing {
  const root = buildRoutes(routeSpec(config.route));
  return {
    config,
    hash,
    integrations,
    root,
    groups: new GroupTable(root),
    inhibitor: new Inhibitor(inhibitRules(config)),
    times: new TimeIntervals(namedTimeIntervals(config)),
  };
}
