import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import {
  createCertificates,
  freePort,
  launch,
  launchPrometheus,
  launchTandem,
  prometheus3,
  type PrometheusPeer,
  runTandem,
  TANDEM,
  type TandemPeer,
  tempDir,
  until,
  untilPasses,
  withoutTestVariables,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { signedIn, usersYml } from './guarded-process.ts';

const PASSWORD = `Basic ${Buffer.from('alice:opensesame').toString('base64')}`;
const TOKEN = 'Bearer token-of-team2';

// The distribution's Prometheus does not send remote-write `headers`.
const describeWithPrometheus = await requires(prometheus3);

/** Configures four remote writes: one per tenant, one without credentials and one with the wrong tenant header. */
function sender(url: string, tokenFile: string): (port: number) => string {
  const via = (name: string, more: string): string => `
  - url: ${url}/api/v1/write
    name: ${name}
    queue_config: { batch_send_deadline: 200ms }
    write_relabel_configs: [{ target_label: via, replacement: ${name} }]
    ${more}`;
  const token = `authorization: { credentials_file: ${tokenFile} }`;
  return (port) => `
global: { scrape_interval: 1s, external_labels: { cluster: shop, __replica__: a } }
scrape_configs: [{ job_name: self, static_configs: [{ targets: ['127.0.0.1:${port}'] }] }]
remote_write:
${via('password', 'basic_auth: { username: alice, password: opensesame }')}
${via('token', token)}
${via('nothing', '')}
${via('pretence', `${token}\n    headers: { X-Scope-OrgID: team1 }`)}
`;
}

describeWithPrometheus('a real Prometheus that sends to tandem up with credentials', () => {
  const folder = tempDir('credentials-up');
  const tokenFile = path.join(folder.path, 'team2.token');
  let tandem: TandemPeer;
  let replica: PrometheusPeer;

  beforeAll(async () => {
    writeFileSync(path.join(folder.path, 'web.yml'), usersYml('alice', 'operator'));
    writeFileSync(tokenFile, 'token-of-team2\n');
    const config = `
web: { config_file: web.yml, steering_users: [operator] }
ingest:
  credentials:
    - { username: alice, tenant: team1 }
    - { bearer_token_file: team2.token, tenant: team2 }
`;
    tandem = await launchTandem({ command: 'up', dir: folder.path, config, authorization: PASSWORD });
    replica = await launchPrometheus({ config: sender(tandem.url, tokenFile) });
  });
  afterAll(async () => {
    await replica.stop();
    await tandem.stop();
    await folder.remove();
  });

  const federated = (headers: Readonly<Record<string, string>>): Promise<Response> =>
    fetch(`${tandem.url}/federate?match[]=up`, { headers });
  /** Returns the `via` labels of the series that a credential can read. */
  const read = async (authorization: string): Promise<readonly string[]> => {
    const text = await (await federated({ authorization })).text();
    return [...text.matchAll(/^up\{.*via="(\w+)"/gmu)].map(([, via = '']) => via);
  };

  test('writes to each credential’s tenant, and each credential reads only its own series', async () => {
    const both = async (): Promise<boolean> => (await read(PASSWORD)).length > 0 && (await read(TOKEN)).length > 0;
    await until(both, { what: 'the series of both tenants' });
    expect(await read(PASSWORD)).toEqual(['password']);
    expect(await read(TOKEN)).toEqual(['token']);
  });

  test('is rejected and counted without credentials or with the wrong tenant', async () => {
    const refusals = async (status: number): Promise<number> => {
      const headers = signedIn('operator');
      const text = await (await fetch(`${tandem.url}/metrics`, { headers })).text();
      const line = `tandem_http_requests_not_admitted_total\\{route="/api/v1/write",status="${status}"\\} (\\d+)`;
      return Number(new RegExp(line, 'u').exec(text)?.[1] ?? 0);
    };
    await until(async () => (await refusals(401)) > 0 && (await refusals(403)) > 0, { what: 'both refusals' });
    expect((await federated({})).status).toBe(401);
    expect((await federated({ authorization: TOKEN, 'x-scope-orgid': 'team1' })).status).toBe(403);
  });
});

describeWithPrometheus('a real Prometheus that does not trust the certificate', () => {
  const folder = tempDir('refused-certificate');
  const ends: (() => Promise<unknown>)[] = [];
  afterAll(async () => {
    for (const end of ends) await end();
    await folder.remove();
  });

  test('is named in the log and by doctor', async () => {
    const address = `127.0.0.1:${await freePort()}`;
    await createCertificates(folder.path);
    writeFileSync(
      path.join(folder.path, 'web.yml'),
      'tls_server_config: { cert_file: server.crt, key_file: server.key }',
    );
    writeFileSync(path.join(folder.path, 'tandem.yaml'), `web: { config_file: web.yml, listen_address: '${address}' }`);
    const tandem = await launch({
      name: 'tandem',
      command: process.execPath,
      args: [TANDEM, 'up'],
      cwd: folder.path,
      env: withoutTestVariables(),
    });
    ends.push(() => tandem.stop());
    const config = (port: number): string => `
global: { scrape_interval: 1s }
scrape_configs: [{ job_name: self, static_configs: [{ targets: ['127.0.0.1:${port}'] }] }]
remote_write: [{ url: 'https://${address}/api/v1/write', queue_config: { batch_send_deadline: 200ms } }]`;
    const replica = await launchPrometheus({ config });
    ends.unshift(() => replica.stop());
    await tandem.waitForLine(/refuses the certificate of Tandem.*remoteAddress=127\.0\.0\.1/u);
    await untilPasses('the finding', async () => {
      const { output } = await runTandem(['doctor'], { cwd: folder.path });
      expect(output).toContain('A client refuses Tandem’s certificate (127.0.0.1)');
    });
  });
});

describe('tandem ingest with a token that cannot be read', () => {
  const folder = tempDir('credentials-start');
  afterAll(() => folder.remove());

  test.each([
    ['is not there', undefined, 'ingest.credentials[0].bearer_token_file: cannot read the file: ENOENT'],
    ['is empty', '', 'team2.token" as bearer_token_file: it is empty'],
  ])('exits and reports that the file %s', async (_what, content, problem) => {
    if (content !== undefined) writeFileSync(path.join(folder.path, 'team2.token'), content);
    const config = 'ingest: { credentials: [{ bearer_token_file: team2.token, tenant: team2 }] }';
    const file = path.join(folder.path, 'tandem.yaml');
    writeFileSync(file, config);
    const flags = [`--config.file=${file}`, '--web.listen-address=127.0.0.1:0'];
    const { exit, output } = await runTandem(['ingest', ...flags], { cwd: folder.path });
    expect(output).toContain(problem);
    expect(exit.code).toBeGreaterThan(0);
  });
});
