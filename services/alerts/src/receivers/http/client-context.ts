import { type Environment } from './proxy-rule.ts';
import { type Redactor } from './redactor.ts';

export interface ClientContext {
  readonly userAgent: string;
  readonly environment: Environment;
  /** Collects every secret that is sent. */
  readonly redactor: Redactor;
  /** The wall clock in Unix ms, for token expiry. */
  readonly now: () => number;
}
