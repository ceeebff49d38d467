import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, describe, expect, it } from '@jest/globals';
import { promtool3, type PromtoolResult, runPromtoolOn, runTandem, tempDir } from '@tandem/testing';
import { peerAnswers } from '@tandem/testing/suites';

import { BAD_RULE_FILES, GOOD_RULE_FILES } from './rule-files.ts';

const dir = tempDir('check-rules-peers');
afterAll(() => dir.remove());

function write(name: string, text: string): string {
  const file = path.join(dir.path, name);
  writeFileSync(file, text);
  return file;
}

const answers = await peerAnswers(import.meta.url, promtool3);

function checkWithPromtool(
  files: readonly { readonly text: string }[],
  ...flags: readonly string[]
): Promise<PromtoolResult> {
  const texts = Object.fromEntries(files.map(({ text }, index) => [`${index}.yml`, text]));
  return answers.ask([flags, texts], async () => {
    const { exitCode, output } = await runPromtoolOn(texts, 'check', 'rules', ...flags, ...Object.keys(texts));
    // Progress and errors come through different pipes, in any order, and log lines have the time.
    return { exitCode, output: output.replaceAll(/^(?:Checking .*|time=.*)?\n/gmu, '') };
  });
}

describe('promtool and Tandem agree', () => {
  it('that these files are bad, and why', async () => {
    const { exitCode, output } = await checkWithPromtool(BAD_RULE_FILES);
    const said = output.split('FAILED:').slice(1);
    expect(exitCode).toBe(1);
    expect(said).toHaveLength(BAD_RULE_FILES.length);
    for (const [index, { name, says }] of BAD_RULE_FILES.entries()) {
      for (const words of says) expect([name, said[index]]).toEqual([name, expect.stringContaining(words)]);
    }
  });

  it('that these files are good', async () => {
    const { exitCode, output } = await checkWithPromtool(GOOD_RULE_FILES, '--lint=none');
    expect([exitCode, output.split('SUCCESS').length - 1]).toEqual([0, GOOD_RULE_FILES.length]);
  });
});

describe('tandem check rules', () => {
  const good = write('cli-good.yml', '{groups: [{name: a, rules: [{record: x, expr: sum(y)}, {alert: z, expr: y}]}]}');
  const doubtful = write('cli-doubtful.yml', '{groups: [{name: a, rules: [{record: w, expr: y @ 5}]}]}');
  const bad = write('cli-bad.yml', '{groups: [{rules: []}]}');

  it('uses promtool’s exit codes', async () => {
    const ends = [
      [good, doubtful],
      [good, bad],
      ['--lint-fatal', good],
      ['--lint-fatal', doubtful],
      [path.join(dir.path, 'nothing')],
    ];
    const codes = [];
    for (const args of ends) codes.push((await runTandem(['check', 'rules', ...args])).exit.code);
    expect(codes).toEqual([0, 1, 0, 3, 1]);
  });

  it('fails the lint for an unsupported alerting rule only if asked to', async () => {
    const alerts = write('cli-at.yml', '{groups: [{name: a, rules: [{alert: v, expr: y @ 5}]}]}');
    const codeOf = async (...flags: string[]): Promise<unknown> =>
      (await runTandem(['check', 'rules', '--lint-fatal', ...flags, alerts])).exit.code;
    expect([await codeOf(), await codeOf('--alerting')]).toEqual([0, 3]);
  });

  it('fails the lint for duplicate alerting rules, as promtool does', async () => {
    const twice = write('cli-twice.yml', '{groups: [{name: a, rules: [{alert: v, expr: y}, {alert: v, expr: y}]}]}');
    expect((await runTandem(['check', 'rules', '--lint-fatal', twice])).exit.code).toBe(3);
  });

  it('estimates costs for a scrape interval, which must be positive', async () => {
    const { output } = await runTandem(['check', 'rules', '--json', '--scrape-interval=1m', good]);
    expect(JSON.parse(output)).toMatchObject([
      { rules: [{ cost: { series: 1000, memoryBytes: 192_000, logBytes: 0 } }, {}] },
    ]);
    const zero = await runTandem(['check', 'rules', '--scrape-interval=0s', good]);
    expect([zero.exit.code, zero.output]).toEqual([2, expect.stringContaining('expected a positive duration')]);
  });

  it('counts the rules, or gives them as JSON', async () => {
    const { output } = await runTandem(['check', 'rules', good, doubtful]);
    expect(output).toContain('1 rule on the stream, 1 not, 1 alerting rule');
    const json = await runTandem(['check', 'rules', '--json', doubtful]);
    expect(JSON.parse(json.output)).toMatchObject([
      {
        file: doubtful,
        problems: [],
        rules: [{ line: 1, group: 'a', name: 'w', verdict: 'refused', refusal: { at: { column: 1 } } }],
      },
    ]);
  });
});
