import { describe, expect, test } from '@jest/globals';
import { buildRoutes, type Route } from '@tandem/alertmanager';
import { readAlertmanagerConfig, routeSpec } from '@tandem/alertmanager/config';

import { ALERT_FLAGS, type AlertFlags } from '../../src/flags/alert-flags.ts';
import { DEFAULT_ALERTS_SETTINGS } from '../../src/flags/defaults.ts';
import { parseFlags } from '../../src/flags/parse-flags.ts';
import { configHashMetric } from '../../src/setup/alerts-file.ts';
import { intervalWarnings } from '../../src/start/active-config.ts';
import { alertsSettings, listenAddresses, parseFeatures, peerNaming } from '../../src/start/from-flags.ts';
import { alertsInstance } from '../../src/start/instance.ts';
import { webAddress } from '../../src/start/options.ts';

function flagsOf(...argv: readonly string[]): AlertFlags {
  const outcome = parseFlags(argv, { flags: ALERT_FLAGS, prefix: 'tandem.', isPrefixedSwitch: () => undefined });
  if (outcome.kind !== 'parsed') throw new Error(JSON.stringify(outcome));
  return outcome.flags.values;
}

const HOUR_MS = 3_600_000;

/** Builds a routing tree with the given child routes. */
function routesOf(routes: string): Route {
  const outcome = readAlertmanagerConfig(`route: { receiver: r, routes: [${routes}] }\nreceivers: [{ name: r }]\n`);
  if (!outcome.ok) throw new Error(JSON.stringify(outcome));
  return buildRoutes(routeSpec(outcome.config.route));
}

const FACTS = { hostname: 'am-0', machineAddress: '10.0.0.7', webPort: 9093, random: 'f00d', version: '1' };
const instance = (...argv: readonly string[]) => alertsInstance(peerNaming(flagsOf(...argv)), FACTS);

describe('the name of an instance', () => {
  test('is the peer name, else the advertise address, else the hostname and port', () => {
    expect(instance('--cluster.peer-name=a', '--cluster.advertise-address=h:1').name).toBe('a');
    expect(instance('--cluster.advertise-address=h:1').name).toBe('h:1');
    expect(instance().name).toBe('am-0:9093');
    expect(alertsInstance(peerNaming(flagsOf()), { ...FACTS, webPort: 0 }).name).toBe('am-0:f00d');
  });

  test('comes with the machine’s address if the listen address is a wildcard', () => {
    expect(instance().address).toBe('10.0.0.7:9094');
    expect(instance('--cluster.listen-address=:9999').address).toBe('10.0.0.7:9999');
    expect(instance('--cluster.listen-address=127.0.0.1:9999').address).toBe('127.0.0.1:9999');
    expect(instance('--cluster.listen-address=').address).toBe('10.0.0.7:9094');
    expect(instance('--cluster.advertise-address=h:1').address).toBe('h:1');
  });
});

describe('the external URL', () => {
  const parts = { externalUrl: '', routePrefix: undefined, hostname: 'am-0', port: 9093 };

  test.each([
    [{}, { externalUrl: 'http://am-0:9093', routePrefix: '' }],
    [{ externalUrl: 'https://x.org/am/' }, { externalUrl: 'https://x.org/am', routePrefix: '/am' }],
    [
      { externalUrl: 'https://x.org/am', routePrefix: '/' },
      { externalUrl: 'https://x.org/am', routePrefix: '' },
    ],
    [{ routePrefix: 'a/b/' }, { externalUrl: 'http://am-0:9093', routePrefix: '/a/b' }],
  ])('%j', (given, value) => {
    expect(webAddress({ ...parts, ...given })).toEqual({ ok: true, value });
  });

  test.each(['foo', 'ftp://x.org', ':9093', 'http://', 'https:///am'])('%s is invalid', (externalUrl) => {
    expect(webAddress({ ...parts, externalUrl })).toMatchObject({ ok: false });
  });

  test('is rejected without revealing a password', () => {
    const outcome = webAddress({ ...parts, externalUrl: 'ftp://u:hunter2@x.org' });
    expect(JSON.stringify(outcome)).not.toContain('hunter2');
  });
});

describe('features', () => {
  test('are parsed as a comma-separated list, like in Alertmanager', () => {
    expect(parseFeatures('')).toMatchObject({ value: { matcherMode: 'default' } });
    expect(parseFeatures('classic-mode,receiver-name-in-metrics,auto-gomemlimit')).toEqual({
      ok: true,
      value: {
        matcherMode: 'classic',
        receiverNameInMetrics: true,
        alertNamesInMetrics: false,
        groupKeysInMetrics: false,
        unused: ['auto-gomemlimit'],
      },
    });
    expect(parseFeatures('xx')).toMatchObject({ error: "unknown option 'xx' for --enable-feature" });
    expect(parseFeatures('classic-mode,')).toMatchObject({ error: "unknown option '' for --enable-feature" });
    expect(parseFeatures('classic-mode,utf8-strict-mode')).toMatchObject({
      error: 'cannot have both classic and UTF-8 modes enabled',
    });
  });
});

describe('settings', () => {
  const TANDEM = { drop_labels: ['replica'], mode: 'owners' } as const;
  const NO_FEATURES = {
    matcherMode: 'default',
    receiverNameInMetrics: false,
    alertNamesInMetrics: false,
    groupKeysInMetrics: false,
    unused: [],
  } as const;
  const settings = (...argv: readonly string[]) => alertsSettings(flagsOf(...argv), NO_FEATURES, TANDEM);

  test('combine the flags and the Tandem configuration', () => {
    expect(settings('--cluster.label=x', '--cluster.listen-address=', '--cluster.peer-timeout=1s')).toMatchObject({
      ok: true,
      value: {
        cluster: 'x',
        clusterDisabled: true,
        peerTimeoutMs: 1000,
        mode: 'owners',
        dropLabels: new Set(['replica']),
      },
    });
  });

  test('are those of tandem up if no flag is given', () => {
    const value = { ...DEFAULT_ALERTS_SETTINGS, mode: 'owners', dropLabels: new Set(['replica']) };
    expect(settings()).toEqual({ ok: true, value });
  });

  test('treat a negative limit as no limit', () => {
    expect(settings('--silences.max-silences=-5')).toMatchObject({ value: { maxSilences: 0 } });
  });

  test.each(['data.retention', 'alerts.gc-interval'])('--%s=0s is refused', (name) => {
    expect(settings(`--${name}=0s`)).toMatchObject({ ok: false, error: `--${name} must be positive` });
  });

  test('listen addresses are parsed and validated', () => {
    expect(listenAddresses([':9093', '[::1]:1'])).toEqual({
      ok: true,
      value: [
        { host: '', port: 9093 },
        { host: '::1', port: 1 },
      ],
    });
    expect(listenAddresses(['abc'])).toMatchObject({ ok: false, error: expect.stringContaining('"abc"') });
    expect(listenAddresses(['vsock://:1'])).toMatchObject({ ok: false });
  });
});

test('suspicious intervals produce a warning per route', () => {
  const warnings = intervalWarnings(
    routesOf('{ repeat_interval: 300h }, { group_interval: 2h, repeat_interval: 1h }'),
    120 * HOUR_MS,
  );
  expect(warnings).toEqual([
    expect.stringMatching(/^repeat_interval 12d12h of route .*\/0 is longer than --data\.retention/u),
    expect.stringMatching(/^repeat_interval 1h of route .*\/1 is shorter than its group_interval/u),
  ]);
  expect(intervalWarnings(routesOf(''), 120 * HOUR_MS)).toEqual([]);
});

test('the configuration hash matches Alertmanager’s', () => {
  // Alertmanager 0.34 reports alertmanager_config_hash 1.29524931035765e+14 for this file.
  const file = "route: {receiver: a}\nreceivers: [{name: a, webhook_configs: [{url: 'http://127.0.0.1:1/'}]}]\n";
  expect(configHashMetric(file)).toBe(129_524_931_035_765);
});
