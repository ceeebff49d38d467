import type { AdminContext } from '@tandem/admin/context';
import type { RecordReader } from '@tandem/log';
import type { ServerSecurity } from '@tandem/runtime/server';
import type { Logger } from '@tandem/runtime/telemetry';

import type { RollupConfig } from '../../setup/rollup-config.ts';
import type { Tasks } from '../rules/trial-messages.ts';

/** What the console's pages about rules need. */
export interface RulesContext extends AdminContext<RollupConfig> {
  /** Decides who may use a route, if the server has users or tenant credentials. */
  readonly security?: Pick<ServerSecurity, 'admit'> | undefined;
  readonly logger: Logger;
  /** Runs a task in another process. @throws {Refused} if that takes too much time or memory */
  readonly runApart: <Name extends keyof Tasks>(
    log: RecordReader,
    task: { readonly name: Name; readonly request: Tasks[Name]['request'] },
    signal: AbortSignal,
  ) => Promise<Tasks[Name]['result']>;
}
