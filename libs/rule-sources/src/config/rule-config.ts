import type { DeclaredNames } from '@tandem/prometheus/series';

import type { AlertingConfig, AlertingKeys } from './alerting.ts';
import type { PerClusterConfig, RuleFileKeys } from './file-keys.ts';
import type { RuleSetKeys } from './set-keys.ts';
import type { StoredNames } from './stored-names.ts';

/** A `URL` cannot be sent to a thread, but its text can. */
export interface WithExternalUrl {
  readonly external_url?: Pick<URL, 'href'> | undefined;
}

interface RuleKeys extends RuleFileKeys, RuleSetKeys {
  readonly per_cluster: PerClusterConfig;
  readonly alerting: AlertingKeys &
    WithExternalUrl & {
      readonly external_labels: Readonly<Record<string, string>>;
      readonly silent_cluster: { readonly after: number; readonly hold: number };
    };
}

/** The part of `tandem.yaml` from which rules are planned. */
export interface RuleConfig extends AlertingConfig {
  readonly rollup: RuleKeys;
  readonly web: WithExternalUrl;
  readonly dedup: {
    readonly cluster_label: string;
    readonly names: DeclaredNames;
    readonly overrides: readonly { readonly tenant: string; readonly cluster_label?: string | undefined }[];
  };
  readonly stream: { readonly samples_retention_time: number };
  readonly forward: { readonly targets: readonly { readonly name: string }[] };
  /** Those of the groups in the files. */
  readonly storedNames?: StoredNames | undefined;
  /** `readRules` notes here which files it found and what they held. A thread then plans the same rules from that. */
  readonly seen?: { readonly files: Map<string, readonly string[]>; readonly texts: Map<string, string> };
}
