import type { TargetConfig } from './index.ts';

/** A hosted store's limit on the age of samples, by its own clock. No setting raises it. */
export interface AgeLimit {
  readonly maxAgeMs: number;
  /** The limit as a sentence, without a full stop. */
  readonly text: string;
}

const AZURE: AgeLimit = { maxAgeMs: 1_200_000, text: 'Azure Monitor takes no samples older than 20 minutes' };
const AMAZON: AgeLimit = { maxAgeMs: 3_600_000, text: 'Amazon takes no samples older than an hour' };

/** Recognises a store by its path, which a signing proxy keeps, or by whom the credentials are for. */
export function ageLimitOf({ url, azuread }: TargetConfig): AgeLimit | undefined {
  const address = url?.reveal() ?? '';
  if (/\/streams\/Microsoft-PrometheusMetrics\/|\.ingest\.monitor\.azure\./iu.test(address)) return AZURE;
  if (/\/workspaces\/ws-[^/]+\/api\/v1\/remote_write/u.test(address)) return AMAZON;
  if (azuread !== undefined && !azuread.scope) return AZURE;
  return undefined;
}
