import type { ConfigProblem } from '@tandem/runtime/config';

import type { TandemConfig } from './schema.ts';

type Case = readonly [isIdle: boolean, where: string, needs: string];

const SASL_MECHANISM = 'mechanism: plain, scram-sha-256 or scram-sha-512';

/** Warns of settings that do nothing, and do no harm by that. */
export function idleSettings({ storage, stream }: TandemConfig): readonly ConfigProblem[] {
  return problemsOf([
    [stream.driver === 'kafka' && storage.max_size !== undefined, 'storage.max_size', 'stream.driver: embedded'],
    [stream.driver === 'kafka' && storage.when_full !== undefined, 'storage.when_full', 'stream.driver: embedded'],
  ]);
}

/**
 * Refuses settings that lack the line which switches them on, where Tandem would otherwise run without a login, a shared
 * store or some rules. A driver is never chosen for the operator, because an installation would then change its log.
 *
 * @param isWritten tells a key that the operator has set from one that has its default
 */
export function missingLines(
  { stream, lease, rollup, forward }: TandemConfig,
  isWritten: (path: readonly string[]) => boolean,
): readonly ConfigProblem[] {
  const { kafka } = stream;
  const { redis } = lease;
  const hasRedis = redis.url !== undefined || redis.sentinels.length + redis.cluster_nodes.length > 0;
  const hasIdleBrokers = stream.driver === 'embedded' && kafka.brokers.length > 0 && !isWritten(['stream', 'driver']);
  const hasIdleRedis = lease.driver === 'embedded' && hasRedis && !isWritten(['lease', 'driver']);
  const {
    rule_selector: selector,
    rule_namespace_selector: namespaces,
    kubeconfig_file: kubeconfig,
  } = rollup.kubernetes;
  return problemsOf([
    [hasIdleBrokers, 'stream.kafka.brokers', 'stream.driver: kafka'],
    [hasIdleRedis, 'lease.redis', 'lease.driver: redis'],
    [stream.driver === 'kafka' && hasIdleSasl(kafka.sasl), 'stream.kafka.sasl', `stream.kafka.sasl.${SASL_MECHANISM}`],
    [
      selector === undefined && (namespaces ?? kubeconfig) !== undefined,
      'rollup.kubernetes',
      'rollup.kubernetes.rule_selector: {}',
    ],
    ...forward.targets.map(({ kafka: topic }, index): Case => {
      const at = `forward.targets[${index}].kafka.sasl`;
      return [topic !== undefined && hasIdleSasl(topic.sasl), at, `${at}.${SASL_MECHANISM}`];
    }),
  ]);
}

function hasIdleSasl({ mechanism, username, password }: TandemConfig['stream']['kafka']['sasl']): boolean {
  return mechanism === undefined && (username ?? password) !== undefined;
}

function problemsOf(cases: readonly Case[]): readonly ConfigProblem[] {
  return cases
    .filter(([isIdle]) => isIdle)
    .map(([, where, needs]) => ({ where, message: `has no effect without "${needs}": set that, or remove it` }));
}
