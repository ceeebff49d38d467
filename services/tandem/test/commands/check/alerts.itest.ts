import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, describe, expect, it } from '@jest/globals';
import { buildRoutes, matchRoutes } from '@tandem/alertmanager';
import { formatAlertmanagerConfig, readAlertmanagerConfig, routeSpec } from '@tandem/alertmanager/config';
import { matchingTree, parseAlertLabels, routeTree } from '@tandem/alerts/admin';
import {
  acquireBinary,
  alertmanager35,
  amtool34,
  launchAlertmanager,
  runTandem,
  runToEnd,
  tempDir,
} from '@tandem/testing';
import { onDemand, peerAnswers } from '@tandem/testing/suites';

import { BAD_FILES } from './alertmanager/bad-files.ts';
import { BAD_GLOBAL } from './alertmanager/bad-global.ts';
import { BAD_RECEIVERS } from './alertmanager/bad-receivers.ts';
import { GOOD_FILES } from './alertmanager/good-files.ts';
import { NEWER_ERRORS, NEWER_FILES, NEWER_WARNINGS } from './alertmanager/newer-files.ts';
import { ROUTED_ALERTS, ROUTING } from './alertmanager/routing.ts';

const AMTOOL = { binary: 'amtool' };

const dir = tempDir('check-alerts-peers');
afterAll(() => dir.remove());

function write(name: string, text: string): string {
  const file = path.join(dir.path, name);
  writeFileSync(file, text);
  return file;
}

const answers = await peerAnswers(import.meta.url, amtool34, alertmanager35);

function withoutDir(text: string): string {
  return text.replaceAll(dir.path, '<dir>').replaceAll(`${path.dirname(dir.path)}/`, '<parent>/');
}

describe('amtool and Tandem agree', () => {
  /** Runs amtool in a folder that has these files, and returns its output. */
  const amtool = (files: Readonly<Record<string, string>>, ...args: readonly string[]): Promise<string> =>
    answers.ask([args, files], async () => {
      for (const [name, text] of Object.entries(files)) write(name, text);
      const { output } = await runToEnd({ name: 'amtool', command: await acquireBinary(AMTOOL), args, cwd: dir.path });
      // Log lines and the last error go to stderr, so their place in the output varies.
      return withoutDir(output.replaceAll(/time=\S+ level=.*\n|amtool: error: failed to validate.*\n\n?/gu, ''));
    });
  const routes = (...args: readonly string[]): Promise<string> =>
    amtool({ 'routing.yml': ROUTING }, 'config', 'routes', '--config.file=routing.yml', ...args);

  /** Returns the output of `amtool check-config` for each file. */
  async function verdicts(name: string, files: readonly { readonly text: string }[]): Promise<readonly string[]> {
    const texts = Object.fromEntries(files.map(({ text }, index) => [`${name}-${index}.yml`, text]));
    const output = await amtool(texts, 'check-config', ...Object.keys(texts));
    return output.split("Checking '").slice(1);
  }

  it('that these files are bad, and why', async () => {
    const files = [...BAD_FILES, ...BAD_GLOBAL, ...BAD_RECEIVERS];
    const said = await verdicts('bad', files);
    expect(said).toHaveLength(files.length);
    for (const [index, { name, text, says }] of files.entries()) {
      expect([name, said[index]]).toEqual([name, expect.stringContaining(says)]);
      expect([name, said[index]?.includes('  SUCCESS')]).toEqual([name, false]);
      expect([name, readAlertmanagerConfig(text).ok]).toEqual([name, false]);
    }
  });

  it('that these files are good', async () => {
    const said = await verdicts('good', GOOD_FILES);
    for (const [index, { name, text }] of GOOD_FILES.entries()) {
      // The template patterns match no files.
      expect([name, said[index]]).toEqual([name, expect.stringContaining('  SUCCESS')]);
      expect([name, readAlertmanagerConfig(text).ok]).toEqual([name, true]);
    }
  });

  describe('on routing', () => {
    const outcome = readAlertmanagerConfig(ROUTING);
    if (!outcome.ok) throw new Error('the tree is refused');
    const root = buildRoutes(routeSpec(outcome.config.route));

    it('as a tree', async () => {
      const drawn = await routes('show');
      expect(drawn.trimEnd()).toBe(routeTree(root));
    });

    it.each(ROUTED_ALERTS)('%j goes to %s', async (pairs, receivers) => {
      const labels = parseAlertLabels(pairs.join(','), 'default');
      if (!labels.ok) throw new Error(labels.error);
      const output = await routes('test', '--tree', ...pairs);
      const found = matchRoutes(root, labels.value).map(({ options }) => options.receiver);
      expect(found.join(',')).toBe(receivers);
      expect(output.trimEnd().split('\n\n\n')).toEqual([matchingTree(root, labels.value), receivers]);
    });
  });
});

describe('a running Alertmanager and Tandem print the same configuration', () => {
  const alertmanager = onDemand(() => launchAlertmanager({ version: '0.35', config: ROUTING, dir: dir.path }));

  /** Has Alertmanager load a file, and returns how it prints it or why it refuses it. */
  const load = (text: string): Promise<{ readonly printed?: string; readonly error?: string }> =>
    answers.ask(['reload', text], async () => {
      const { url } = await alertmanager();
      write('alertmanager.yml', text);
      const reloaded = await fetch(`${url}/-/reload`, { method: 'POST' });
      if (!reloaded.ok) return { error: withoutDir(await reloaded.text()) };
      const status = (await (await fetch(`${url}/api/v2/status`)).json()) as { config: { original: string } };
      return { printed: withoutDir(status.config.original) };
    });

  it.each([{ name: 'a routing tree', text: ROUTING }, ...GOOD_FILES, ...NEWER_FILES])('$name', async ({ text }) => {
    const outcome = readAlertmanagerConfig(text, { resolvePath: (name) => path.resolve(dir.path, name) });
    if (!outcome.ok) throw new Error('refused');
    expect({ printed: withoutDir(formatAlertmanagerConfig(outcome.config)) }).toEqual(await load(text));
  });

  it.each(NEWER_ERRORS)('or reject it with: %s', async (message, text) => {
    expect(await load(text)).toEqual({ error: expect.stringContaining(message) });
    expect(readAlertmanagerConfig(text)).toMatchObject({
      problems: [{ line: 3, message: expect.stringContaining(message) }],
    });
  });

  it.each(NEWER_WARNINGS)('except that Tandem only warns: %s', async (message, text) => {
    expect(await load(text)).toEqual({ error: expect.stringContaining(message) });
    expect(readAlertmanagerConfig(text)).toMatchObject({
      warnings: [{ line: 3, message: expect.stringContaining(message) }],
    });
  });
});

describe('tandem check alerts', () => {
  const file = (): string => write('cli.yml', ROUTING);

  it('reports on every file, and exits with 1 when one is rejected', async () => {
    const bad = write('cli-bad.yml', 'route: {}\n');
    const { exit, output } = await runTandem(['check', 'alerts', file(), bad]);
    expect(exit.code).toBe(1);
    expect(output).toContain(`Checking '${file()}'  SUCCESS\nFound:\n - global config\n - route\n`);
    expect(output).toContain(`${bad}:1:8: root route must specify a default receiver`);
    expect(output).toContain('tandem: 1 of 2 files refused');
  });

  it('tests a route, and exits with 1 when other receivers were expected', async () => {
    const args = ['check', 'alerts', file(), '--route', 'owner=team-B', '--at', '2026-11-20T12:00:00Z', '--verify'];
    const right = await runTandem([...args, 'bc,last']);
    expect(right.exit.code).toBe(0);
    expect(right.output).toMatch(/^bc,last\n\nreceiver +bc\n/u);
    const wrong = await runTandem([...args, 'bc']);
    expect(wrong.exit.code).toBe(1);
    expect(wrong.output).toContain('expected the receivers bc, got bc,last');
    expect(JSON.parse((await runTandem([...args, 'bc,last', '--json'])).output)).toMatchObject({
      receivers: ['bc', 'last'],
      routes: [{ receiver: 'bc', muted_by: [] }, { receiver: 'last' }],
    });
  });

  it.each([
    [['--verify', 'x'], '--verify and --at require --route'],
    [['--route', 'a!=b'], '--route: labels must be given as name=value pairs'],
    [['--route', 'a=b', '--at', 'noon'], '--at: expected RFC 3339 or Unix seconds, got "noon"'],
    [['--enable-feature', 'fast'], '--enable-feature: expected classic-mode or utf8-strict-mode, got "fast"'],
    [['--tree', 'second.yml'], '--route, --tree and --print take one file'],
  ])('exits with 2 on %j', async (flags, said) => {
    const { exit, output } = await runTandem(['check', 'alerts', file(), ...flags]);
    expect(exit.code).toBe(2);
    expect(output).toContain(said);
  });

  it('prints the effective configuration', async () => {
    const { exit, output } = await runTandem(['check', 'alerts', file(), '--print']);
    expect(exit.code).toBe(0);
    expect(readAlertmanagerConfig(output)).toMatchObject({ ok: true });
    expect(output).toContain('resolve_timeout: 5m');
  });
});
