import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { emitYaml } from '@tandem/go/yaml';
import { tempDir } from '@tandem/testing';
import { parse } from 'yaml';

import { movePaths, readBase } from '../../src/prometheus-config/base-file.ts';
import { fleetConfigs } from '../../src/prometheus-config/fleet.ts';
import { federateUrlOf, urlInBase } from '../../src/prometheus-config/tandem-entry.ts';
import { BASE } from './base.ts';

const dir = tempDir('prometheus-config');
afterAll(() => dir.remove());

function base(text: string, clusterLabel = 'cluster'): ReturnType<typeof readBase> {
  const file = path.join(dir.path, 'prometheus.yml');
  writeFileSync(file, text);
  return readBase(file, () => clusterLabel);
}

describe('the configurations of two shards with two replicas', () => {
  const texts = new Map<string, string>();

  beforeAll(() => {
    const fleet = {
      base: base(BASE),
      shards: 2,
      replicas: 2,
      url: 'http://tandem:9460',
      federateUrl: 'https://rollup/x',
      match: ['up'],
    };
    const configs = fleetConfigs({ ...fleet, clusterLabel: 'cluster', replicaLabel: '__replica__' });
    for (const { name, config } of configs) texts.set(name, emitYaml(config));
  });

  it('are five files', () => {
    expect([...texts.keys()]).toEqual([
      'prometheus-0-a.yml',
      'prometheus-0-b.yml',
      'prometheus-1-a.yml',
      'prometheus-1-b.yml',
      'prometheus-global.yml',
    ]);
  });

  it('give each server the same name in its labels and its remote-write URL', () => {
    const text = texts.get('prometheus-1-b.yml');
    expect(text).toContain('    cluster: prod-1\n    region: "01"\n    worker: "1"\n    __replica__: b\n');
    expect(text).toContain('url: http://tandem:9460/api/v1/write?cluster=prod-1&replica=b\n');
  });

  it('drop the replica label from alerts and keep the alertmanagers', () => {
    expect(texts.get('prometheus-0-a.yml')).toContain(
      '      - alertmanager:9093\n  alert_relabel_configs:\n  - action: labeldrop\n    regex: __replica__\n',
    );
  });

  it('shard targets after a job’s own relabeling, including merged rules', () => {
    const text = texts.get('prometheus-0-a.yml') ?? '';
    expect(
      text.match(/target_label: host\n {2}- source_labels:\n {4}- __address__\n {4}- __param_target\n/gu),
    ).toHaveLength(2);
    expect(text.match(/modulus: 2/gu)).toHaveLength(4);
  });

  it('include a global server that federates', () => {
    expect(texts.get('prometheus-global.yml')).toContain(
      'honor_labels: true\n  scheme: https\n  metrics_path: /x/federate\n',
    );
  });
});

describe('the configurations of a tenant’s servers', () => {
  const text = BASE.replace('cluster: prod', 'zone: prod');
  const configs = fleetConfigs({
    base: base(text, 'zone'),
    shards: 1,
    replicas: 1,
    clusterLabel: 'zone',
    replicaLabel: 'prometheus',
    url: 'http://tandem:9460',
    federateUrl: 'http://tandem:9460',
    match: ['up'],
    tenant: { header: 'X-Scope-OrgID', name: 'team1' },
  });
  const [worker = '', global = ''] = configs.map(({ config }) => emitYaml(config));

  it('have its labels', () => {
    expect(worker).toContain('    zone: prod-0\n    region: "01"\n    worker: "0"\n    prometheus: a\n');
    expect(worker).toContain('/api/v1/write?cluster=prod-0&replica=a\n');
  });

  it('send the tenant header for remote write and federation', () => {
    expect(worker).toContain('  headers:\n    X-Scope-OrgID: team1\n');
    expect(global).toContain('  http_headers:\n    X-Scope-OrgID:\n      values:\n      - team1\n');
  });
});

describe('a base that writes to Tandem already', () => {
  const client = {
    basic_auth: { username: 'prometheus', password_file: 'tandem.password' },
    tls_config: { ca_file: 'ca.crt' },
  };
  const entry = { ...client, headers: { 'x-scope-orgid': 'team1' }, queue_config: { max_shards: 4 } };
  const store = { url: 'https://tandem:8428/api/v1/write' };
  const generated = (own: object): readonly Record<string, unknown>[] => {
    const global = { sample_limit: 100, external_labels: { cluster: 'prod', __replica__: 'a', region: 'eu' } };
    const url = 'https://tandem:9460';
    const configs = fleetConfigs({
      base: base(JSON.stringify({ global, remote_write: [store, { ...entry, ...own }] })),
      shards: 1,
      replicas: 1,
      clusterLabel: 'cluster',
      replicaLabel: '__replica__',
      url,
      federateUrl: url,
      match: ['{job="node"}'],
    });
    return configs.map(({ config }) => parse(emitYaml(config)) as Record<string, unknown>);
  };

  it.each([
    [{ url: 'https://tandem:9460/api/v1/write' }, '/api/v1/write'],
    [{ url: 'https://tandem:9460/api/v1/push?cluster=prod&replica=x' }, '/api/v1/push'],
    [{ url: 'https://earlier/api/v1/write', name: 'tandem' }, '/api/v1/write'],
  ])('with %j gives each server that one entry under its own name', (own, path) => {
    const url = `https://tandem:9460${path}?cluster=prod-0&replica=a`;
    expect(generated(own)[0]?.['remote_write']).toEqual([
      store,
      { ...entry, ...own, url, send_native_histograms: true },
    ]);
  });

  it('gives the global server its credentials, authority and tenant, and neither its cluster nor its limits', () => {
    const job = { ...client, http_headers: { 'x-scope-orgid': { values: ['team1'] } } };
    expect(generated({ url: 'https://tandem:9460/api/v1/write' })[1]).toEqual({
      global: { external_labels: { region: 'eu' } },
      scrape_configs: [expect.objectContaining({ ...job, params: { 'match[]': ['{job="node"}'] } })],
    });
  });

  it.each([
    ['{url: "https://a:9460/api/v1/write?x=y"}', 'https://a:9460'],
    ['{url: "https://a/tandem/api/v1/write", name: tandem}', 'https://a/tandem'],
    ['{url: "https://a:8428/api/v1/write"}', undefined],
  ])('with %s tells that Tandem is at %s', (own, url) => {
    expect(urlInBase(base(`global: {external_labels: {cluster: a}}\nremote_write: [${own}]`))).toBe(url);
  });
});

it.each([
  ['https://tandem:9460', 'https://tandem:9460'],
  ['http://tandem-ingest.monitoring.svc:9461', 'http://tandem-rollup.monitoring.svc:9463'],
  ['http://localhost:9461', 'http://localhost:9463'],
])('beside %s, /federate is at %s', (url, federateUrl) => {
  expect(federateUrlOf(url)).toBe(federateUrl);
});

describe('a configuration written to another directory', () => {
  it('refers to the same files', () => {
    const text = emitYaml(movePaths(base(BASE), '/etc/prometheus', '/etc/fleet'));
    expect(text).toContain('rule_files:\n- ../prometheus/rules.yml\n');
    expect(text).toContain('ca_file: ../prometheus/ca.crt\n');
    expect(text).toContain('log_file: a/b\n');
  });
});

describe('a base is rejected', () => {
  it.each([
    ['', 'the file is empty'],
    ['global: [', '1:'],
    ['global: {}', 'global.external_labels needs the label "cluster"'],
    ['global: {external_labels: {cluster: "${SITE}"}}', 'write the value of "cluster" out'],
    ['global: {external_labels: {cluster: a}}\nscrape_config_files: [a.yml]', 'would be scraped by all servers'],
  ])('%j', (text, reason) => {
    expect(() => base(text)).toThrow(reason);
  });

  it('where it cannot be read', () => {
    expect(() => readBase(path.join(dir.path, 'nothing.yml'), () => 'cluster')).toThrow('ENOENT');
  });
});
