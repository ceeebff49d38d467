import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { ActiveRules, hasLongWindows } from '@tandem/rollup';
import { readRules } from '@tandem/rule-sources';
import { prometheusOffsetOf } from '@tandem/rules/files';
import { Reloader, type ReloadOutcome } from '@tandem/runtime/lifecycle';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { type TempDir, tempDir } from '@tandem/testing';

import { RunningConfig } from '../../../src/process/pipeline/reload.ts';
import { configFromText } from '../../../src/setup/config/load.ts';

const metrics = createMetrics({ version: 'test', processMetrics: false });
const logger = { level: 'info' as const };
let dir: TempDir;
let rules: ActiveRules;
let reload: (text?: string) => Promise<ReloadOutcome>;

function write(expr: string): void {
  const group = { name: 'g', rules: [{ record: 'job:up:sum', expr }] };
  writeFileSync(path.join(dir.path, 'a.yml'), JSON.stringify({ groups: [group] }));
}

beforeEach(() => {
  dir = tempDir('reload-rules');
  write('sum by (job) (up)');
  const configured = `rollup: { rule_files: ["${dir.path}/*.yml"] }`;
  const started = configFromText(configured);
  rules = new ActiveRules(readRules(started, NO_LOGGER));
  const running = new RunningConfig(started, {
    logger,
    onDedup: () => undefined,
    onTenants: () => undefined,
    readRules: (config) => {
      const read = readRules(config, NO_LOGGER);
      return Promise.resolve(() => Promise.resolve(rules.replace(read)));
    },
  });
  let text = configured;
  const reloader = new Reloader({
    read: () => running.apply(configFromText(text)),
    logger: NO_LOGGER,
    metrics,
    now: () => 1000,
  });
  reload = (changed = configured) => {
    text = changed;
    return reloader.reload();
  };
});
afterEach(() => dir.remove());

const texts = (): unknown => rules.configured.map((group) => group.rules.map(({ rule }) => rule.text));

describe('reloaded rule files', () => {
  test('take effect even if the configuration is unchanged', async () => {
    const { groups, changed } = rules;
    expect(await reload()).toEqual({ ok: true, applied: [], restart: [] });
    expect([rules.groups === groups, changed.aborted]).toEqual([true, false]);
    write('max by (job) (up)');
    expect(await reload()).toEqual({ ok: true, applied: ['rollup.rule_files'], restart: [] });
    expect([texts(), changed.aborted]).toEqual([[['max by (job) (up)']], true]);
  });

  test.each(['/*.yml', ''])('end with the last file of the folder%s', async (pattern) => {
    rmSync(path.join(dir.path, 'a.yml'));
    expect(await reload(`rollup: { rule_files: ["${dir.path}${pattern}"] }`)).toMatchObject({ ok: true });
    expect(texts()).toEqual([]);
  });

  test.each([
    ['cannot be read', 'sum by (job (up)', 'could not parse expression'],
    ['cannot be computed on the stream', 'up offset -5m', 'a negative offset looks ahead'],
  ])('change nothing if one %s, and the metrics report the failure', async (_, expr, problem) => {
    write(expr);
    const outcome = await reload(`{ log: { level: debug }, rollup: { rule_files: ["${dir.path}/*.yml"] } }`);
    expect(outcome).toMatchObject({ ok: false, problem: expect.stringContaining(problem) });
    expect([texts(), logger.level]).toEqual([[['sum by (job) (up)']], 'info']);
    expect(await metrics.render()).toContain('tandem_config_last_reload_successful 0');
    write('sum by (job) (up)');
    await reload();
    expect(await metrics.render()).toContain('tandem_config_last_reload_successful 1');
  });

  test('are read once if several patterns match them', async () => {
    expect(await reload(`rollup: { rule_files: ["${dir.path}/*.yml", "${dir.path}/a.yml"] }`)).toMatchObject({
      ok: true,
    });
    expect(rules.configured).toHaveLength(1);
  });

  test('must not look back beyond the log’s retention', () => {
    const started = configFromText(
      `{ stream: { samples_retention_time: 1h }, rollup: { rule_files: ["${dir.path}/*.yml"] } }`,
    );
    write('max_over_time(up[56m])');
    expect(readRules(started, NO_LOGGER).groups).toHaveLength(1);
    write('max_over_time(up[58m])');
    expect(() => readRules(started, NO_LOGGER)).toThrow('looks back 1h1m, the log keeps 1h');
  });

  test('can use Prometheus’ evaluation offsets, even if a group reads one with a different offset', async () => {
    const configured = `rollup: { evaluation_offset: prometheus, rule_files: ["${dir.path}/*.yml"] }`;
    expect(await reload(configured)).toEqual({ ok: true, applied: ['rollup.evaluation_offset'], restart: [] });
    const groups = rules.configured.map(({ group }) => group);
    expect(groups.map((group) => group.evaluationOffsetMs)).toEqual(groups.map(prometheusOffsetOf));
    const reader = { name: 'h', rules: [{ record: 'up:sum', expr: 'sum(job:up:sum)' }] };
    writeFileSync(path.join(dir.path, 'b.yml'), JSON.stringify({ groups: [reader] }));
    expect(await reload(configured)).toMatchObject({ ok: true });
    expect(rules.configured).toHaveLength(2);
  });

  test('are planned with the reloaded max_window', async () => {
    write('max_over_time(up[2h])');
    expect(await reload()).toMatchObject({ ok: true });
    expect(hasLongWindows(rules.configured)).toBe(true);
    const configured = `rollup: { max_window: 3h, rule_files: ["${dir.path}/*.yml"] }`;
    expect(await reload(configured)).toEqual({ ok: true, applied: ['rollup.max_window'], restart: [] });
    expect(hasLongWindows(rules.configured)).toBe(false);
  });
});
