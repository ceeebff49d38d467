import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { BASE } from '@tandem/pairs/test/prometheus-config/base';
import { promtool3, runPromtool, runTandem, tempDir } from '@tandem/testing';
import { peerAnswers } from '@tandem/testing/suites';

const SHARDS = 3;
const answers = await peerAnswers(import.meta.url, promtool3);

describe('the generated configurations', () => {
  const dir = tempDir('prometheus-config-peers');
  const output = path.join(dir.path, 'fleet');

  beforeAll(async () => {
    const files = { 'prometheus.yml': BASE, 'rules.yml': 'groups: []', 'ca.crt': '' };
    for (const [name, text] of Object.entries(files)) writeFileSync(path.join(dir.path, name), text);
    const args = ['--base', path.join(dir.path, 'prometheus.yml'), '--shards', String(SHARDS), '--output', output];
    await runTandem(['prometheus-config', '--tenant=team1', ...args]);
  });
  afterAll(() => dir.remove());

  const textOf = (file: string): string => readFileSync(file, 'utf8').replaceAll(dir.path, '<dir>');

  it('pass promtool check config', async () => {
    const files = readdirSync(output).map((name) => path.join(output, name));
    expect(files).toHaveLength(SHARDS * 2 + 1);
    const problems = await answers.ask(files.map(textOf), async () => {
      const checked = await runPromtool('check', 'config', ...files);
      return checked.exitCode === 0 ? 'none' : checked.output;
    });
    expect(problems).toBe('none');
  });

  it.each([
    ['node', 8, 1],
    ['probes', 6, 1],
    ['prometheus', 1, SHARDS],
  ])('job %s has %d targets, each scraped by %d servers', async (job, targets, servers) => {
    const scraped: string[] = [];
    for (let shard = 0; shard < SHARDS; shard++) {
      const file = path.join(output, `prometheus-${shard}-a.yml`);
      const discovered = await answers.ask([job, textOf(file)], async () => {
        const { output: found } = await runPromtool('check', 'service-discovery', '--timeout=1s', file, job);
        const labels = found.matchAll(/"labels": \{[^}]*"instance": [^}]*\}/gu);
        return Array.from(labels, ([text]) => text.replaceAll(/"__tmp_shard": "\d",|\s/gu, '')).sort();
      });
      scraped.push(...discovered);
    }
    expect(scraped).toHaveLength(targets * servers);
    expect(new Set(scraped).size).toBe(targets);
  });
});
