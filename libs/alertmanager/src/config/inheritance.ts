import { type GoUrl } from './go/go-url.ts';
import { type GlobalConfig } from './schema/global.ts';
import { isGiven } from './schema/given.ts';

/** Reports a setting that neither the integration nor `global` provides. */
export type Lacking = (integration: object, message: string) => void;

export interface Inheritance {
  readonly global: GlobalConfig;
  readonly lacking: Lacking;
}

export function withSlash(url: GoUrl | undefined): GoUrl | undefined {
  return url === undefined || url.path.endsWith('/') ? url : { ...url, path: `${url.path}/` };
}

/** Gives the global HTTP settings to integrations that have none. */
export function withHttp<T extends { readonly http_config: GlobalConfig['http_config'] }>(
  configs: readonly T[],
  { global }: Inheritance,
): readonly T[] {
  return configs.map((config) => ({ ...config, http_config: config.http_config ?? global.http_config }));
}

export function firstGiven<T>(own: T, inherited: T): T {
  return isGiven(own) ? own : inherited;
}
