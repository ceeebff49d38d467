import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, describe, expect, it } from '@jest/globals';
import { runTandem, tempDir, Webhook } from '@tandem/testing';

const folder = tempDir('sample-notifications');
afterAll(() => folder.remove());

const GOOD = `
global: {slack_api_url: 'http://127.0.0.1:1/do-not-tell'}
templates: [own.tmpl]
route:
  receiver: ops
  routes:
    - {receiver: db, matchers: [team=db], group_by: [instance], labels: {room: '#{{ .CommonLabels.team }}'}}
    - {receiver: db, matchers: [team=cache], labels: {floor: '1'}}
receivers:
  - name: ops
    webhook_configs: [{url_file: missing, payload: {count: '{{ len .Alerts }}'}}]
  - name: db
    slack_configs: [{channel: '{{ routeLabels "room" }}', text: '{{ template "list" . }}'}]
  - name: unused
    webhook_configs: [{url: 'http://127.0.0.1:1/do-not-tell', payload: {a: [b]}}]
`;
const BAD = GOOD.replace('len .Alerts', '(index .Alerts.Firing 0).Status')
  .replace('"list"', '"broken"')
  .replace("'1'", "'{{ .Floor }}'");
const ERRORS = [
  /bad\.yml: receiver "ops", webhook_configs\[0\]: payload\.count:1:\d+: .*out of range/u,
  /bad\.yml: receiver "db", slack_configs\[0\]: own\.tmpl:3:\d+: .*Nope/u,
  /bad\.yml: route \{\}\/\{team="cache"\}\/1, label "floor": .*Floor/u,
];
writeFileSync(path.join(folder.path, 'good.yml'), GOOD);
writeFileSync(path.join(folder.path, 'bad.yml'), BAD);
writeFileSync(
  path.join(folder.path, 'own.tmpl'),
  '{{ define "list" }}Down:{{ range .Alerts }}\n{{ .Labels.instance }}{{ end }}{{ end }}\n{{ define "broken" }}{{ .Nope }}{{ end }}',
);

function check(...args: readonly string[]): ReturnType<typeof runTandem> {
  return runTandem(['check', 'alerts', ...args], { cwd: folder.path });
}

describe('tandem check alerts', () => {
  it('sends a test notification through the routes or to a named receiver, and prints the answer', async () => {
    const webhook = await Webhook.start();
    const receivers = ['ops', 'db', 'unused'].map((name) => ({ name, webhook_configs: [{ url: webhook.url }] }));
    const route = { receiver: 'ops', routes: [{ receiver: 'db', matchers: ['team=db'] }] };
    writeFileSync(path.join(folder.path, 'real.yml'), JSON.stringify({ route, receivers }));
    const routed = await check('real.yml', '--send', '--route=team=db');
    webhook.behave(() => 401);
    const named = await check('real.yml', '--send', '--resolved', '--receiver=unused');
    await webhook.stop();
    expect([routed, named].map(({ exit, output }) => [exit.code, output.trim()])).toEqual([
      [0, 'db, webhook_configs[0]: sent: 200 OK'],
      [1, 'unused, webhook_configs[0]: failed: unexpected status code 401'],
    ]);
    expect(webhook.about('TandemTest')).toMatchObject([
      { status: 'firing' },
      { status: 'resolved', groupKey: 'test/{}:{}' },
    ]);
  });

  it('renders every receiver for a group of its route, without secrets', async () => {
    const { exit, output } = await check('good.yml', '--render');
    expect(exit.code).toBe(0);
    expect(output.match(/^receiver.*/gmu)).toEqual([
      'receiver "ops", webhook_configs[0], firing',
      'receiver "ops", webhook_configs[0], resolved',
      'receiver "db", slack_configs[0], firing',
      'receiver "unused", webhook_configs[0], firing',
      'receiver "unused", webhook_configs[0], resolved',
    ]);
    expect(output).toContain('  count: 2\n');
    expect(output).toContain('  channel: #db\n');
    expect(output).toContain('  attachments[0].text:\n    Down:\n    node-1:9100\n  attachments');
    expect(output).not.toContain('do-not-tell');
  });

  it.each([[[]], [['--render']]])(
    'with %j warns of a receiver that would keep the service from starting',
    async (flags) => {
      const kafka = "{topic: t, brokers: ['127.0.0.1:1'], tls_config: {ca_file: missing.pem}}";
      writeFileSync(
        path.join(folder.path, 'tls.yml'),
        `{route: {receiver: ops}, receivers: [{name: ops, kafka_configs: [${kafka}]}]}`,
      );
      const { exit, output } = await check('tls.yml', ...flags);
      expect(output).toMatch(/warning: tls\.yml: .*receiver "ops", kafka_configs\[0\].*missing\.pem/u);
      expect(exit.code).toBe(0);
    },
  );

  it('renders only the receivers of given labels, as JSON', async () => {
    const { output } = await check('good.yml', '--render', '--json', '--route', 'team=db,instance=pg');
    expect(JSON.parse(output)).toMatchObject({
      notifications: [{ receiver: 'db', status: 'firing', message: { attachments: [{ text: 'Down:\npg' }] } }],
      errors: [],
    });
  });

  it.each([
    [[], 0],
    [['--render'], 1],
  ])('with %j names the place of each failing template and exits with %i', async (flags, code) => {
    const { exit, output } = await check('bad.yml', ...flags);
    for (const error of ERRORS) expect(output.split('\n').filter((line) => error.test(line))).toHaveLength(1);
    expect(exit.code).toBe(code);
  });

  it.each([
    [['--render', '--receiver=unused'], 0, '  a[0]: b'],
    [['--render', '--receiver=dba'], 2, '--receiver: expected one of ops, db, unused, got "dba"'],
    [['--json'], 2, '--receiver, --json and -o json|yaml require --render'],
  ])('with %j exits with %i', async (flags, code, message) => {
    const { exit, output } = await check('bad.yml', ...flags);
    expect([exit.code, output]).toEqual([code, expect.stringContaining(message)]);
  });
});
