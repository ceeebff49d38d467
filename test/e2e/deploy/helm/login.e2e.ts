import { expect, test } from '@jest/globals';
import { requires } from '@tandem/testing/suites';

import { helm, type Release, render } from './chart.ts';
import { named, workloadsOf } from './manifests.ts';
import { ON } from './releases.ts';

const describeWith = await requires(helm);

const INGRESS = { ...ON, hosts: ['tandem.example.org'] };
const BALANCER = { type: 'LoadBalancer' };
const IN_FRONT = { loginInFront: true };
const USERS = { basic_auth_users: { admin: 'hash' } };
const TLS = { cert_file: 'tandem.crt', key_file: 'tandem.key' };
const IN_SECRET = '/etc/tandem/secrets/tandem-web/web.yml';
const ALERTS_ALONE = { console: { mode: 'disabled' }, alerts: { config_file: '/alertmanager.yml' } };

function withWebFile(contents: object, web: object = {}): object {
  return { config: { web: { config_file: 'web.yml', ...web } }, files: { 'web.yml': JSON.stringify(contents) } };
}

function withClientAuth(type: string): object {
  return withWebFile({ tls_server_config: { ...TLS, client_auth_type: type } });
}

describeWith('the Helm chart', () => {
  test.each<[string, Release['example'], object]>([
    ['an Ingress for the console', 'single', { ingress: INGRESS }],
    ['an Ingress for the alerts API', 'split', { ingress: { ...INGRESS, expose: { console: false } } }],
    ['a read-only console', 'split', { ingress: INGRESS, config: { console: { mode: 'read-only' } } }],
    ['a load balancer for the single pod', 'single', { service: BALANCER }],
    ['a node port that has the alerts API', 'single', { service: { type: 'NodePort' }, config: ALERTS_ALONE }],
    [
      'a load balancer beside the Ingress’ login',
      'single',
      { ingress: { ...INGRESS, ...IN_FRONT }, service: BALANCER },
    ],
    ['TLS without users', 'single', { ingress: INGRESS, ...withWebFile({ tls_server_config: TLS }) }],
    ['an empty list of users', 'single', { ingress: INGRESS, ...withWebFile({ basic_auth_users: {} }) }],
    ['a certificate that nobody verifies', 'single', { ingress: INGRESS, ...withClientAuth('RequireAnyClientCert') }],
    ['a file that it cannot see', 'single', { ingress: INGRESS, config: { web: { config_file: IN_SECRET } } }],
  ])('publishes nothing without a login, and names the missing values, given %s', async (_title, example, values) => {
    await expect(render({ example, values })).rejects.toThrow(/without a login.*steering_users.*loginInFront: true/su);
  });

  test.each<[string, Release['example'], object]>([
    ['users', 'split', { ingress: INGRESS, ...withWebFile(USERS) }],
    ['verified certificates', 'single', { service: BALANCER, ...withClientAuth('RequireAndVerifyClientCert') }],
    [
      'the admins of a file that it cannot see',
      'single',
      { ingress: INGRESS, config: { web: { config_file: IN_SECRET, steering_users: ['admin'] } } },
    ],
    ['a login at the Ingress', 'single', { ingress: { ...INGRESS, ...IN_FRONT } }],
    ['a login at the load balancer', 'single', { service: { ...BALANCER, ...IN_FRONT } }],
    [
      'an Ingress for writes alone',
      'single',
      { ingress: { ...INGRESS, expose: { console: false, alerts: false, writes: true } } },
    ],
    ['a load balancer for ingest', 'split', { service: BALANCER }],
    ['a load balancer for the senders’ port', 'single', { service: BALANCER, sendersPort: 9470 }],
  ])('publishes what it is asked to, given %s', async (_title, example, values) => {
    expect(await render({ example, values })).not.toEqual([]);
  });

  const READY = { path: '/-/ready' };
  const TCP = { tcpSocket: { port: 'http' } };

  test.each<[string, object, object]>([
    ['users', withWebFile(USERS), { httpGet: { ...READY, scheme: 'HTTP' } }],
    ['TLS', withWebFile({ ...USERS, tls_server_config: TLS }), { httpGet: { ...READY, scheme: 'HTTPS' } }],
    ['required certificates', withClientAuth('RequireAndVerifyClientCert'), TCP],
    ['closed health checks', withWebFile(USERS, { open_health_checks: false }), TCP],
    ['a file that it cannot see', { config: { web: { config_file: IN_SECRET } } }, TCP],
  ])('has a readiness probe that can pass, given %s', async (_title, values, probe) => {
    const [container] = named(workloadsOf(await render({ values })), 'tandem').spec.template.spec.containers;
    expect(container.readinessProbe).toMatchObject(probe);
  });
});
