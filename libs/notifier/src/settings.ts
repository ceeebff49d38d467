import type { NotifierConfig } from './config.ts';

/** What the notifier needs of the configuration. A reload replaces the whole object. */
export interface NotifierSettings {
  readonly isEnabled: boolean;
  readonly alerting: NotifierConfig;
  /** The base of links to the console, without a trailing slash. */
  readonly externalUrl: string;
  /** The header with which a client of the API asks for one tenant. */
  readonly tenantHeader: string;
  /** The label that names an alert's tenant. */
  readonly tenantLabel: string;
  /** The tenant whose alerts lack that label, because those from its replicas do too. */
  readonly unlabelledTenant: string | undefined;
  readonly clusterLabelOf: (tenant: string) => string;
}
