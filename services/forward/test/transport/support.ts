import type { OutgoingRecord } from '@tandem/log';
import { compress, encode, type Protocol, type SampleInput } from '@tandem/remote-write';
import { formatProblem, parseConfig, section } from '@tandem/runtime/config';

import { forwardSection, type TargetConfig } from '../../src/config/index.ts';
import type { Request } from '../../src/transport/transport.ts';

export type Series = readonly [labels: Readonly<Record<string, string>>, samples: readonly SampleInput[]];

/** @throws {Error} with the problems of the keys */
export function configOf(target: object): TargetConfig {
  const text = JSON.stringify({ forward: { targets: [target] } });
  const outcome = parseConfig(section({ forward: forwardSection }), { argv: [], env: {}, text });
  const [config] = outcome.ok ? outcome.config.forward.targets : [];
  if (config === undefined) throw new Error(outcome.ok ? 'no target' : outcome.problems.map(formatProblem).join('\n'));
  return config;
}

export function requestOf(series: readonly Series[], protocol: Protocol = 'v1'): Request {
  const inputs = series.map(([labels, samples]) => ({
    labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
    samples,
  }));
  return { body: compress(encode(protocol, inputs)), protocol, tenant: 'team-a' };
}

export function textOf(bytes: OutgoingRecord['value'] | undefined): string {
  return Buffer.from(bytes ?? []).toString();
}
