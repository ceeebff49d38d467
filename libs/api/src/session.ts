import type { View } from './common.ts';

/** Which pages a console has. The document says so in its attribute `data-scope`. */
export type Scope = 'all' | 'alerts';

/** What every page needs to know about the installation and the user. */
export interface Session {
  readonly version: string;
  /** Null if the server has no users. */
  readonly user: string | null;
  readonly maySteer: boolean;
}

export interface SessionViews {
  /** The version, the user and `maySteer`. */
  readonly session: View<Session>;
}
