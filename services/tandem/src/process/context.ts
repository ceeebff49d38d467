import type { AccessConfig } from '@tandem/access';
import type { AdminContext } from '@tandem/admin/context';
import type { ServerSecurity } from '@tandem/runtime/server';
import type { Logger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../setup/config/schema.ts';
import type { LogConfig } from '../setup/log/drivers.ts';

/** What a running process offers to the console. */
export interface ProcessContext extends AdminContext<TandemConfig> {
  /** Returns the keys whose new values need a restart. */
  readonly awaitingRestart: () => readonly string[];
  /** Decides who may use a route, if the server has users or tenant credentials. */
  readonly security?: Pick<ServerSecurity, 'admit'> | undefined;
  readonly logger: Logger;
}

/** What the console's pages about alerts need. `tandem alerts` has no more, because it loads no full configuration. */
export interface AlertsContext extends Omit<ProcessContext, 'config' | 'instances' | 'awaitingRestart'> {
  readonly config: () => LogConfig;
}

/** How a server is reached, and by whom. */
export interface ConsoleSite {
  readonly access: AccessConfig;
  readonly externalUrl: Pick<URL, 'href'> | undefined;
  /** Either empty or a path such as `/alerts`. */
  readonly routePrefix: string;
}
