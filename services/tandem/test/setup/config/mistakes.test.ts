import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, describe, expect, test } from '@jest/globals';
import { readAlertmanagerConfig } from '@tandem/alertmanager/config';
import { readRuleFile } from '@tandem/rules/files';
import { tempDir, withoutTestVariables } from '@tandem/testing';

import { inspectConfig, unreadDefaultFile } from '../../../src/setup/config/load.ts';

// Jest gives each file its own copy of the environment.
for (const name of Object.keys(withoutTestVariables())) Reflect.deleteProperty(process.env, name);

const folder = tempDir('mistakes');
afterAll(() => folder.remove());

function inspected(text: string, argv: readonly string[] = []): Record<'problems' | 'warnings', string> {
  const file = join(folder.path, 'tandem.yaml');
  writeFileSync(file, text);
  const { loaded, problems } = inspectConfig(argv, file);
  return { problems: problems.join('\n'), warnings: (loaded?.warnings ?? []).join('\n') };
}

const target = (more: string): string => `forward:\n  targets:\n    - name: a\n      url: http://a/\n      ${more}\n`;
const topic = (keys: string): string =>
  `forward: { targets: [{ name: a, kafka: { topic: a, brokers: ["a:9092"], ${keys} } }] }`;
const onKafka = (keys: string): string => `stream: { driver: kafka, kafka: { brokers: ["a:9092"], ${keys} } }`;
const alertmanager = (keys: string): string => `rollup: { alerting: { alertmanagers: [{ ${keys} }] } }`;

describe('an ordinary mistake in tandem.yaml', () => {
  test.each([
    ['dedup:\n  cluster_label:\u00a0a\n  fill: true\n', 'tandem.yaml:2:17: here is a non-breaking'],
    ['dedup:\n\u00a0\u00a0fill: true\n', 'tandem.yaml:2:1: here is a non-breaking'],
    ['dedup:\n\tfill: true\n', 'tandem.yaml:2:1: Tabs are not allowed as indentation: indent with spaces'],
    ['log:\n  level: “info”\n', 'tandem.yaml:2:10: here is a typographic quote'],
    ['remote_write:\n  - url: http://a/\n', 'unknown key "remote_write": put its entries under forward.targets'],
    ['global:\n  external_labels: {}\n', 'unknown key "global": this belongs in prometheus.yml'],
    ['route:\n  receiver: a\n', 'unknown key "route": keep it in alertmanager.yml'],
    ['forward:\ntargets: []\n', 'unknown key "targets": it belongs at forward.targets'],
    ['dedup.failover_timeout: 10s\n', 'it belongs at dedup.failover_timeout, with each part indented'],
    ['rule_files: [a.yml]\n', 'it belongs at rollup.rule_files'],
    ['alertmanagers: []', 'it belongs at rollup.alerting.alertmanagers'],
    [alertmanager('kubernetes_sd_configs: []'), 'alertmanagers[0]: this kind of discovery is not supported'],
    [alertmanager('static_configs: [{ targets: ["http://a:9093"] }]'), 'targets[0]: expected host:port'],
    [alertmanager('dns_sd_configs: [{ names: [a], type: A }]'), 'expected a port'],
    [alertmanager('scheme: https'), 'expected static_configs or dns_sd_configs'],
    ['dedup: { fill:true }\n', 'put a space after the colon'],
    ['forward: { targets: [{ name: a, url: "mimir:9009/api/v1/push" }] }', 'with its scheme, such as http://host:port'],
    ['dedup: { failover_timeout: 30 }', 'a duration such as 30s'],
    ['dedup: { labels: prometheus_operator }', 'did you mean "prometheus-operator"?'],
    ['dedup:\n  labels: prometheus-operator\n  replica_label: a\n', ':3:3: dedup.replica_label: conflicts with'],
    ['stream: { partitions: "${PARTITIONS:-8}" }', ':1:23: this looks like a variable'],
    ['stream: { kafka: { brokers: ["a:9092"] } }', 'has no effect without "stream.driver: kafka"'],
    [onKafka('sasl: { username: u, password: p }'), 'without "stream.kafka.sasl.mechanism: plain'],
    [onKafka('sasl: { password: p }'), 'without "stream.kafka.sasl.mechanism: plain'],
    ['lease: { redis: { url: "redis://a" } }', 'has no effect without "lease.driver: redis"'],
    [topic('sasl: { username: a, password: b }'), 'without "forward.targets[0].kafka.sasl.mechanism: plain'],
    ['rollup: { kubernetes: { rule_namespace_selector: {} } }', 'without "rollup.kubernetes.rule_selector: {}"'],
  ])('%j is refused with its remedy', (text, expected) => {
    expect(inspected(text).problems).toContain(expected);
  });

  test.each([
    ['dedup:\n  cluster_label:\n', ':2:3: dedup.cluster_label is empty, so its default applies (cluster)'],
    ['web:\n  config_file:\n', ':2:3: web.config_file is empty, so it counts as not set'],
    [target('remote_timeout:'), ':5:7: forward.targets[0].remote_timeout is empty'],
    ['dedup:\n  cluster_label: “prometheus”\n', ':2:18: here is a typographic quote'],
    ['dedup:\n  cluster_label: prometheus\u200b\n', ':2:28: here is an invisible character (U+200B)'],
    [target('bearer_token: $TOKEN'), ':5:21: this looks like a variable, but only ${NAME} is expanded'],
    ['storage: { path: "$(DATA)/a" }', 'this looks like a variable'],
    ['storage: { path: "${DATA:data}" }', 'this looks like a variable'],
    ['storage: { path: "%{DATA}" }', 'this looks like a variable'],
    [`${onKafka('')}\nstorage: { max_size: 1GiB }`, 'has no effect without "stream.driver: embedded"'],
  ])('%j starts, with a warning', (text, expected) => {
    expect(inspected(text)).toEqual({ problems: '', warnings: expect.stringContaining(expected) });
  });

  test.each([
    ['dedup:\nforward:\n  targets:\n', []],
    ['dedup:\n  cluster_label:\n', ['--dedup.cluster-label=a']],
    [target('bearer_token: "$2y$10$ABC $${KEPT}"'), []],
    ['stream: { driver: embedded, kafka: { brokers: ["a:9092"] } }', []],
    [onKafka(''), ['--stream.driver=embedded']],
    ['lease: { driver: embedded, redis: { url: "redis://a" } }', []],
  ])('%j with the flags %j is no mistake', (text, argv) => {
    expect(inspected(text, argv)).toEqual({ problems: '', warnings: '' });
  });

  test.each([
    ['', false],
    ['insecure_skip_verify: false', false],
    ['ca_file: ca.pem', true],
    ['cert_file: a.pem, key_file: a.key', true],
    ['server_name: kafka', true],
    ['enabled: false, ca_file: ca.pem', false],
  ])('with tls: { %s }, whether Kafka is reached by TLS is %s', (keys, isEnabled) => {
    const file = join(folder.path, 'tandem.yaml');
    writeFileSync(file, onKafka(`tls: { ${keys} }`));
    expect(inspectConfig([], file).loaded?.config.stream.kafka.tls.enabled).toBe(isEnabled);
  });

  test('a file with the other extension is not passed over in silence', () => {
    expect(unreadDefaultFile((file) => file === 'tandem.yml')).toEqual([expect.stringContaining('rename it')]);
    expect(unreadDefaultFile(() => false)).toEqual([]);
  });
});

describe('an odd character in another file', () => {
  const odd = (line: number): unknown => expect.objectContaining({ line, message: expect.stringContaining('U+') });

  test('comes first among the problems of a rule file', () => {
    const outcome = readRuleFile('groups:\n- name:\u00a0a\n  rules: []\n', 'a.yml', {
      intervalMs: 1,
      queryOffsetMs: 0,
    });
    expect(outcome.ok || outcome.problems[0]).toEqual(odd(2));
  });

  test('is a warning if alertmanager.yml loads in spite of it', () => {
    const outcome = readAlertmanagerConfig(
      'route:\n  receiver: a\n  routes: [{ match: { b: “c” } }]\nreceivers: [{ name: a }]\n',
    );
    expect(outcome.ok && outcome.warnings).toContainEqual(odd(3));
  });
});

describe('a key that has been removed', () => {
  test.each([
    ['seam_window', 'dedup: { seam_window: 2m }'],
    ['fill_up', 'dedup: { fill_up: any }'],
    ['fill_up', 'dedup: { overrides: [{ tenant: a, fill_up: any }] }'],
    ['fill_new_targets', 'dedup: { fill_new_targets: true }'],
    ['watermark_early', 'dedup: { watermark_early: false }'],
    ['merge_tenants', target('merge_tenants: true')],
    ['retry_after', 'ingest: { retry_after: 5s }'],
  ])('%s leads to the changelog, and not to a key of a similar name, in %j', (key, text) => {
    const { problems } = inspected(text);
    expect(problems).toContain(`unknown key "${key}"`);
    expect(problems).toMatch(/: it has been removed; delete it, and see CHANGELOG\.md$/u);
  });

  test.each([target('tls: {}'), alertmanager('static_configs: [{ targets: ["a:9093"] }], tls: {}')])(
    'tls leads to tls_config in %j',
    (text) => {
      expect(inspected(text).problems).toContain('did you mean "tls_config"?');
    },
  );
});
