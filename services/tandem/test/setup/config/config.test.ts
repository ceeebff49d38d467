import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';

import { afterAll, describe, expect, it } from '@jest/globals';
import { configKeys, formatProblem, parseConfig, printConfig } from '@tandem/runtime/config';
import { tempDir } from '@tandem/testing';
import { topicOptions } from '@tandem/topics/setup';

import { configFromText } from '../../../src/setup/config/load.ts';
import { tandemSchema } from '../../../src/setup/config/schema.ts';
import { dedupSettings, forwardSettings, ingestSettings } from '../../../src/setup/config/service-settings.ts';

const folder = tempDir('config');
afterAll(() => folder.remove());
/** A certificate, which also serves as a password. */
const SECRET_FILE = join(folder.path, 'any.pem');
writeFileSync(SECRET_FILE, rootCertificates[0] ?? '');

function problemsOf(text: string, argv: readonly string[] = [], env: Readonly<Record<string, string>> = {}): string[] {
  const outcome = parseConfig(tandemSchema, { file: 'tandem.yaml', text, argv, env });
  return outcome.ok ? [] : outcome.problems.map(formatProblem);
}

describe('the configuration', () => {
  it('defaults to a single machine without dependencies', () => {
    const config = configFromText('');
    expect([config.stream.driver, config.lease.driver]).toEqual(['embedded', 'embedded']);
    expect(config.storage.path).toBe('data');
  });

  it('has the defaults of the HA tracker', () => {
    expect(configFromText('').dedup).toMatchObject({
      cluster_label: 'cluster',
      replica_label: '__replica__',
      update_timeout: 15_000,
      update_timeout_jitter: 5000,
      failover_timeout: 30_000,
      failover_sample_timeout: 0,
      max_clusters: 0,
    });
  });

  it('takes brokers from a flag, from the environment and from the file, in that order', () => {
    const text = 'stream: { kafka: { brokers: [file:9092] } }';
    const env = { TANDEM_STREAM_KAFKA_BROKERS: 'env-1:9092,env-2:9092' };
    const brokers = (argv: readonly string[], variables: Readonly<Record<string, string>>): unknown => {
      const outcome = parseConfig(tandemSchema, { text, argv, env: variables });
      return outcome.ok && outcome.config.stream.kafka.brokers;
    };
    expect(brokers(['--stream.kafka.brokers=flag:9092'], env)).toEqual(['flag:9092']);
    expect(brokers([], env)).toEqual(['env-1:9092', 'env-2:9092']);
    expect(brokers([], {})).toEqual(['file:9092']);
  });

  it('rejects overrides for an invalid tenant name', () => {
    expect(problemsOf('dedup: { overrides: [{}, { tenant: "team b" }] }')).toEqual([
      expect.stringMatching(/dedup\.overrides\[1\]\.tenant: invalid tenant "team b": expected letters/u),
    ]);
    expect(problemsOf('{ ingest: { default_tenant: my team }, dedup: { overrides: [{ tenant: my team }] } }')).toEqual(
      [],
    );
  });

  it('gives ingest and dedup the same list of spread clusters', () => {
    const config = configFromText(
      'stream: { spread: [{ cluster: big, shards: 4 }, { tenant: t, cluster: big, shards: 1, by: series }] }',
    );
    const spread = [
      { tenant: 'anonymous', cluster: 'big', shards: 4, by: 'target' },
      { tenant: 't', cluster: 'big', shards: 1, by: 'series' },
    ];
    expect([ingestSettings(config).spread, dedupSettings(config).spread]).toEqual([spread, spread]);
  });

  it.each([
    ['is not a power of two', '[{ cluster: big, shards: 3 }]', 'power of two'],
    ['is too large', '[{ cluster: big, shards: 128 }]', 'at most 64'],
    [
      'belongs to a cluster that is listed twice',
      '[{ cluster: big, shards: 2 }, { cluster: big, shards: 4 }]',
      'listed twice',
    ],
  ])('rejects a number of shards that %s', (_, list, problem) => {
    expect(problemsOf(`stream: { spread: ${list} }`)).toEqual([expect.stringContaining(problem)]);
  });

  it('reports an unknown key with its line and a suggestion', () => {
    expect(problemsOf('dedup:\n  failover_timout: 10s\n')).toEqual([
      'tandem.yaml:2:3: unknown key "failover_timout" in dedup: did you mean "failover_timeout"?',
    ]);
  });

  it.each([
    ['kafka without a broker', 'stream: { driver: kafka }', 'at least one broker'],
    ['redis without an address', 'lease: { driver: redis }', 'url, sentinels or cluster_nodes'],
    ['two addresses of redis', 'lease: { redis: { url: "redis://r", sentinels: ["s:1"] } }', 'one of url'],
    [
      'oauthbearer without a token source',
      'stream: { kafka: { sasl: { mechanism: oauthbearer } } }',
      'one of oauth2 and token_file',
    ],
    ['a token file without oauthbearer', 'stream: { kafka: { sasl: { token_file: f } } }', 'requires mechanism'],
    [
      'oauth2 without a secret',
      'stream: { kafka: { sasl: { mechanism: oauthbearer, oauth2: { token_url: "http://h", client_id: i } } } }',
      'one of client_secret',
    ],
    [
      'an invalid SASL extension',
      'stream: { kafka: { sasl: { mechanism: oauthbearer, token_file: f, extensions: { pool_id: p } } } }',
      'letters only',
    ],
    ['sasl without a password', 'stream: { kafka: { sasl: { mechanism: plain, username: u } } }', 'password'],
    [
      'two targets of one name',
      'forward: { targets: [{name: a, url: "http://h"}, {name: a, url: "http://h"}] }',
      'different name',
    ],
    [
      'two ways of authentication',
      'forward: { targets: [{name: a, url: "http://h", bearer_token_file: f, basic_auth: {username: u}}] }',
      'only one of',
    ],
    [
      'a credential without a user or token',
      'ingest: { credentials: [{ tenant: a }] }',
      'one of username and bearer_token_file',
    ],
    [
      'a credential with both a user and a token',
      'ingest: { credentials: [{ tenant: a, username: u, bearer_token_file: f }] }',
      'one of username and bearer_token_file',
    ],
    ['a credential without a tenant', 'ingest: { credentials: [{ username: u }] }', 'one of tenant and any_tenant'],
    [
      'a credential for one tenant and for any',
      'ingest: { credentials: [{ username: u, tenant: a, any_tenant: true }] }',
      'one of tenant and any_tenant',
    ],
    [
      'an invalid tenant name',
      'ingest: { credentials: [{ username: u, tenant: a/b }] }',
      'ingest.credentials[0].tenant: expected letters',
    ],
    [
      'a failover timeout below update timeout and jitter',
      'dedup: { failover_timeout: 20s, update_timeout: 15s, update_timeout_jitter: 5s }',
      'failover_timeout',
    ],
    [
      'an unknown protobuf message',
      'forward: { targets: [{name: a, url: "http://h", protobuf_message: v3}] }',
      'prometheus.WriteRequest',
    ],
  ])('rejects %s', (_name, text, expected) => {
    expect(problemsOf(text).join('\n')).toContain(expected);
  });

  it('names files that cannot be read, before anything is started', () => {
    const text = 'forward: { targets: [{ name: a, url: "http://h", tls_config: { ca_file: /nope/ca.pem } }] }';
    expect(() => configFromText(text)).toThrow('forward.targets[0].tls_config.ca_file: cannot read the file: ENOENT');
  });

  it.each([
    'rollup: { federate: { external_labels: { log_file: none } } }',
    'rollup: { alerting: { silent_cluster: { labels: { runbook_file: none } } } }',
    'forward: { targets: [{ name: a, url: "http://h/{tenant}", tenant_ids: { team_file: none } }] }',
  ])('takes a name that the user chose for no file: %s', (text) => {
    expect(() => configFromText(text)).not.toThrow();
  });

  it('describes every key', () => {
    expect(
      configKeys(tandemSchema)
        .filter(({ description }) => description === '')
        .map(({ path }) => path),
    ).toEqual([]);
  });

  it('never prints a secret', () => {
    const config = configFromText(`
stream: { kafka: { sasl: { mechanism: plain, username: u, password: hunter2 } } }
lease: { redis: { url: "redis://u:hunter2@redis:6379", sentinel_password: hunter2 } }
forward: { targets: [{ name: a, url: "http://h", basic_auth: { username: u, password: hunter2 },
  headers: { Authorization: hunter2 } }, { name: b, url: "http://u:hunter2@h?token=hunter2" }] }
`);
    expect(printConfig(tandemSchema, config)).not.toContain('hunter2');
    expect(JSON.stringify(config)).not.toContain('hunter2');
  });
});

describe('service settings', () => {
  const config = configFromText(`
stream: { partitions: 3, kafka: { topic_prefix: t., replication_factor: 2 } }
ingest: { tenant_header: X-Tenant }
dedup: { replica_label: replica, overrides: [{ tenant: own, cluster_label: zone }] }
forward:
  targets:
    - name: a
      url: http://h:1/w
      timeout: 5s
      basic_auth: { username: u, password_file: ${JSON.stringify(SECRET_FILE)} }
      tls_config: { ca_file: ${JSON.stringify(SECRET_FILE)} }
`);

  it('give ingest dedup’s labels and a lower-case tenant header', () => {
    const { labelsOf, ...settings } = ingestSettings(config);
    expect(settings).toMatchObject({ topic: 't.samples', tenantHeader: 'x-tenant' });
    expect(labelsOf('t')).toEqual({ clusterLabel: 'cluster', replicaLabel: 'replica' });
    expect(labelsOf('own')).toMatchObject({ clusterLabel: 'zone', replicaLabel: 'replica' });
  });

  it('give dedup its group and replica label', () => {
    expect(dedupSettings(config)).toMatchObject({ group: 't.dedup', replicaLabel: 'replica' });
  });

  it('give forward its targets and their client options', () => {
    expect(forwardSettings(config).targets).toMatchObject([
      {
        name: 'a',
        transport: {
          url: 'http://h:1/w',
          timeoutMs: 5000,
          http: { basic_auth: { username: 'u', password_file: SECRET_FILE }, tls_config: { ca_file: SECRET_FILE } },
        },
      },
    ]);
  });

  it('include the topic options', () => {
    expect(topicOptions(config)).toEqual({
      prefix: 't.',
      partitions: 3,
      replicationFactor: 2,
      samplesRetentionMs: 6 * 3_600_000,
    });
  });
});
