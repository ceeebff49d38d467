import { dedupSection } from '@tandem/dedup/config';
import { forwardSection } from '@tandem/forward/config';
import { ingestSection } from '@tandem/ingest/config';
import { rollupSection } from '@tandem/rollup/config';
import { formatProblem, parseConfig, section } from '@tandem/runtime/config';
import { saslSection, tlsSection } from '@tandem/runtime/connection-config';

import type { DoctorConfig } from '../src/config.ts';

const SERVICES = section({
  ingest: ingestSection,
  dedup: dedupSection,
  rollup: rollupSection,
  forward: forwardSection,
});

/** Reads the services' sections of a configuration. The other keys have their defaults. */
export function configFromText(text: string, stream: Partial<DoctorConfig['stream']> = {}): DoctorConfig {
  const outcome = parseConfig(SERVICES, { argv: [], env: {}, text });
  if (!outcome.ok) throw new Error(outcome.problems.map(formatProblem).join('\n'));
  const kafka = {
    topic_prefix: 'tandem.',
    brokers: [],
    client_id: 'tandem',
    tls: tlsSection.parse({}),
    sasl: saslSection.parse({}),
  };
  return {
    ...outcome.config,
    web: {},
    log: { format: 'logfmt' },
    storage: { path: 'data' },
    stream: { driver: 'embedded', partitions: 8, samples_retention_time: 6 * 3_600_000, spread: [], kafka, ...stream },
    lease: { driver: 'embedded', redis: { sentinels: [], sentinel_name: '', cluster_nodes: [], key_prefix: '' } },
    alerts: { drop_labels: [] },
    console: { alerts_client: { timeout: 10_000 } },
  };
}
