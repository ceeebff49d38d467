import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { gzipSync } from 'node:zlib';

import { expect, test } from '@jest/globals';
import { ROOT } from '@tandem/testing';

import { type User, VERSION } from './user.ts';

/** A release of the Node.js that deploy/Dockerfile ships. */
export const IMAGE_NODE = '26.15.1';

/** Creates an error while Tandem's code is on the stack, and throws it on SIGUSR2. */
const CRASH = `
const { Server } = require('node:net');
const { listen } = Server.prototype;
Server.prototype.listen = function (...args) {
  const error = new Error('crash');
  process.once('SIGUSR2', () => { throw error; });
  return listen.apply(this, args);
};`;

const RULES = 'groups: [{ name: jobs, rules: [{ record: "job:up:sum", expr: sum by (job) (up) }] }]\n';

/** Declares the tests that every kind of installation must pass. */
export function testInstalledTandem(user: User, commit: () => string): void {
  writeFileSync(join(user.home, 'tandem.yaml'), 'forward: { targets: [] }\n');
  writeFileSync(join(user.home, 'alertmanager.yml'), 'route: { receiver: none }\nreceivers: [{ name: none }]\n');
  writeFileSync(join(user.home, 'rules.yml'), RULES);
  writeFileSync(join(user.home, 'crash.cjs'), CRASH);
  const files = (): string[] => readdirSync(user.home, { recursive: true, encoding: 'utf8' });
  const read = (file: string): string => readFileSync(join(user.home, file), 'utf8');

  test('prints its version and commit', async () => {
    expect(await user.run('tandem', ['--version'])).toBe(`${VERSION} (commit ${commit()})`);
  });

  test('has few dependencies, all at the versions of the lock file', () => {
    const lock = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')) as {
      packages: Record<string, { version?: string }>;
    };
    const locked = Object.entries(lock.packages).map(
      ([path, { version = '' }]) => `${path.replace(/.*node_modules\//u, '')}@${version}`,
    );
    const installed = files()
      .filter((file) =>
        /node_modules\/(?!tandem-ha\/|node-(?:linux|darwin))(?:@[^/]+\/)?[^/]+\/package\.json$/u.test(file),
      )
      .map((file) => JSON.parse(read(file)) as { name: string; version: string })
      .map(({ name, version }) => `${name}@${version}`);
    expect(installed).toContainEqual(expect.stringContaining('snappy'));
    expect(installed).not.toContainEqual(expect.stringContaining('lmdb'));
    expect(installed.length).toBeLessThan(25);
    expect(installed.filter((id) => !locked.includes(id))).toEqual([]);
  });

  test('carries the licences of the bundled libraries', () => {
    const notices = files().filter((file) => file.endsWith('tandem-ha/THIRD-PARTY-NOTICES.txt'));
    expect(notices.map(read).join('')).toMatch(/^kafkajs \S+\s+The MIT License/mu);
    expect(notices.map(read).join('')).toContain('Copyright The OpenTelemetry Authors');
  });

  test('carries the alerting rules for Tandem itself', () => {
    const rules = files().filter((file) => file.endsWith('tandem-ha/deploy/prometheus/tandem.rules.yml'));
    expect(rules.map(read).join('')).toContain('alert: Tandem');
  });

  test('carries the runbook at the path that the alerts name, and the pages that it links to', () => {
    const find = (path: string): string => files().find((file) => file.endsWith(`tandem-ha/${path}`)) ?? '';
    const rules = read(find('deploy/prometheus/tandem.rules.yml'));
    expect(new Set(rules.match(/(?<=runbook: )[^#]+/gu))).toEqual(new Set(['docs/runbook.md']));
    const links = read(find('docs/runbook.md')).match(/(?<=\]\()[^#)]+/gu) ?? [];
    expect(links).not.toEqual([]);
    expect(links.filter((link) => find(posix.join('docs', link)) === '')).toEqual([]);
  });

  test('carries the production configurations', () => {
    const shipped = files().flatMap((file) => /(?<=tandem-ha\/deploy\/production\/).+\.ya?ml$/u.exec(file) ?? []);
    expect(new Set(shipped)).toEqual(
      new Set(['embedded/tandem.yaml', 'embedded/values.yaml', 'kafka/tandem.yaml', 'kafka/values.yaml', 'web.yml']),
    );
  });

  test('checks a configuration', async () => {
    expect(await user.run('tandem', ['check', 'config', 'tandem.yaml'])).toContain('tandem.yaml');
  });

  test('checks a rule file', async () => {
    expect(await user.run('tandem', ['check', 'rules', 'rules.yml'])).toContain('"job:up:sum": on the stream');
  });

  test('checks an alertmanager.yml', async () => {
    expect(await user.run('tandem', ['check', 'alerts', 'alertmanager.yml'])).toMatch(/SUCCESS.*1 receivers/su);
  });

  test('serves the pages of alerts, and stops cleanly', async () => {
    const { server, url } = await user.start(['alerts', '--cluster.listen-address=', '--storage.path=alerts']);
    const paths = ['/', '/console/app.js', '/api/v1/console/views/alertsStatus'];
    const statuses = await Promise.all(paths.map(async (path) => (await fetch(url + path)).status));
    expect(await server.stop()).toMatchObject({ code: 0 });
    expect(statuses).toEqual([200, 200, 200]);
  });

  test('serves the runbook, with an entry for each link of the alerts', async () => {
    const rules = files().filter((file) => file.endsWith('tandem-ha/deploy/prometheus/tandem.rules.yml'));
    const anchors =
      rules
        .map(read)
        .join('')
        .match(/(?<=runbook: docs\/runbook\.md#)\w+/gu) ?? [];
    const { server, url } = await user.start(['up', '--config.file=tandem.yaml']);
    const page = await (await fetch(`${url}/docs/runbook.md`)).text();
    await server.stop();
    expect(anchors).not.toEqual([]);
    expect(anchors.filter((anchor) => !page.includes(` id="${anchor}"`))).toEqual([]);
  });

  test('serves the console, in less than 200 kB compressed', async () => {
    const { server, url } = await user.start(['up', '--config.file=tandem.yaml']);
    const page = await (await fetch(`${url}/`)).text();
    const paths = Array.from(page.matchAll(/(?:src|href)="([^"#]+)"/gu), ([, path]) => `/${path ?? ''}`);
    const answers = await Promise.all([...paths, '/api/v1/console/views/overview'].map((path) => fetch(url + path)));
    const bodies = [page, ...(await Promise.all(answers.map((answer) => answer.text())))];
    await server.stop();
    expect(paths).toEqual(expect.arrayContaining(['/console/app.js', '/console/app.css']));
    expect(answers.filter(({ ok }) => !ok).map((answer) => answer.url)).toEqual([]);
    expect(bodies.reduce((sum, body) => sum + gzipSync(body).length, 0)).toBeLessThan(200_000);
  });

  test('runs up, and names the source line of a crash', async () => {
    const { server } = await user.start(['up', '--config.file=tandem.yaml'], { NODE_OPTIONS: '--require=./crash.cjs' });
    server.signal('SIGUSR2');
    await server.exited;
    const frame = /tandem-ha\/((?:libs|services)\/\w+\/src\/\S+\.ts):(\d+)/u;
    expect(server.output.text).toMatch(frame);
    const [, file = '', line] = frame.exec(server.output.text) ?? [];
    expect(readFileSync(join(ROOT, file), 'utf8').split('\n')[Number(line) - 1]).toContain('.listen(');
  });
}

/** The demo sends samples through the WebAssembly parser and the native libraries. */
export function testDemo(user: User): void {
  test('passes the demo', async () => {
    expect(await user.run('tandem', ['demo'])).toContain('All checks passed.');
  });
}
