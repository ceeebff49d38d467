import type { AdminContext, StreamConfig } from '@tandem/admin/context';
import type { HttpConfig } from '@tandem/runtime/http-client';

/** What the console's pages about alerts need. `tandem alerts` has no more, because it loads no full configuration. */
export type PagesContext<Config = StreamConfig> = Omit<AdminContext<Config>, 'instances'>;

/** The keys of `tandem.yaml` that say where the alerts service is. */
export interface ClientConfig extends StreamConfig {
  readonly alerts: { readonly config_file?: string | undefined };
  readonly console: {
    readonly alerts_url?: URL | undefined;
    readonly alerts_client: Pick<HttpConfig, 'basic_auth' | 'authorization'> & {
      readonly tls_config?: HttpConfig['tls_config'] | undefined;
      readonly timeout: number;
    };
  };
}

export type ClientContext = PagesContext<ClientConfig>;
