import type { AdminContext } from '@tandem/admin/context';
import type { RollupConfig } from '@tandem/rollup/setup';
import type { ServerSecurity } from '@tandem/runtime/server';
import type { Logger } from '@tandem/runtime/telemetry';

/** What the console's pages about rules need. */
export interface RulesContext extends AdminContext<RollupConfig> {
  /** Decides who may use a route, if the server has users or tenant credentials. */
  readonly security?: Pick<ServerSecurity, 'admit'> | undefined;
  readonly logger: Logger;
}
