import type { Configuration, Rejects } from '@tandem/api/system';
import type { ServerSecurity } from '@tandem/runtime/server';

import type { DoctorContext, Installation } from '../installation.ts';

/** What the console's pages about the whole installation need. */
export interface ConsoleContext extends DoctorContext {
  /** Returns it with the configuration in force. */
  readonly installation: () => Installation;
  /** Returns the configuration in force, without its secrets. */
  readonly configuration: () => Configuration;
  /** The version and the commit. */
  readonly build: string;
  /** Returns the rejects that have not been sent again, newest first. */
  readonly openRejects: () => Promise<Omit<Rejects, 'total'>>;
  /** Decides who may use a route, if the server has users or tenant credentials. */
  readonly security?: Pick<ServerSecurity, 'admit'> | undefined;
}
