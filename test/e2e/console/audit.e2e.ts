import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchTandem, runTandem, type TandemPeer, tempDir, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { write } from '../../harness/load/write-request.ts';
import { browserProgram, openBrowser } from './browser.ts';

const CONFIG = 'dedup: { fill: false }';
const describeWith = await requires(browserProgram);

describeWith('a gap at a failover that dedup was told not to fill, beside a target that differs by replica', () => {
  const folder = tempDir('audit');
  const shiftFile = join(folder.path, 'shift');
  const run = (...args: readonly string[]): ReturnType<typeof runTandem> =>
    runTandem([...args, '--config.file=up.yaml'], { cwd: folder.path });
  let tandem: TandemPeer;

  /** Sets the wall clock of Tandem, so that minutes of log time take a moment. */
  function setClock(timeMs: number): void {
    writeFileSync(`${shiftFile}.new`, String(timeMs - Date.now()));
    renameSync(`${shiftFile}.new`, shiftFile);
  }

  beforeAll(async () => {
    const startMs = Date.now() - 540_000;
    const clock = join(folder.path, 'clock.cjs');
    const shift = `Number(require('node:fs').readFileSync(${JSON.stringify(shiftFile)}, 'utf8'))`;
    writeFileSync(clock, `const { now } = Date; Date.now = () => now() + ${shift};`);
    setClock(startMs);
    const env = { NODE_OPTIONS: `--require ${clock}` };
    tandem = await launchTandem({ command: 'up', config: CONFIG, dir: folder.path, env });
    for (let second = 30; second < 450; second += 15) {
      for (const [replica, timeMs] of [
        ['a', startMs + second * 1000],
        ['b', startMs + second * 1000 + 5000],
      ] as const) {
        if (replica === 'a' && second >= 180 && second < 240) continue;
        setClock(timeMs);
        await write(tandem.url, { metric: 'load', cluster: 'prod', replica, timestampsMs: [timeMs] });
        const own = {
          labels: { instance: 'localhost:9090', job: 'self' },
          firstValue: second + (replica === 'a' ? 1e6 : 0),
        };
        await write(tandem.url, { metric: 'queries_total', cluster: 'prod', replica, timestampsMs: [timeMs], ...own });
      }
    }
    setClock(Date.now());
    const metrics = async (): Promise<string> => (await fetch(`${tandem.url}/metrics`)).text();
    await until(async () => (await metrics()).includes('tandem_audit_faults_total{kind="gap"} 1'), {
      what: 'the audit',
    });
  });
  afterAll(() => tandem.stop());

  test('is listed by ha audit, which exits with 1, and is an error of doctor', async () => {
    const [audit, doctor] = await Promise.all([run('ha', 'audit', 'prod', '-o', 'json'), run('doctor')]);
    expect([audit.exit.code, doctor.exit.code]).toEqual([1, 1]);
    expect(audit.output).toMatch(/"series": 2,.*"kind": "gap",\s+"series": "load\{/su);
    expect(doctor.output).toMatch(/^FAILING +audit: 1 fault in 1 of 1 cluster .*\n.*anonymous\/prod has had gaps/mu);
    expect(doctor.output).toMatch(/^warning +losses: Samples were lost.*The audit found 1 fault in anonymous\/prod/msu);
  });

  test('is in the metric that the shipped alert reads', async () => {
    const metrics = await (await fetch(`${tandem.url}/metrics`)).text();
    expect(metrics).toMatch(/^tandem_audit_last_fault_timestamp_seconds\{user="anonymous",cluster="prod"\} \d{10}/mu);
  });

  test('is on the overview, and on the page of its pair with a link to its trace and the name of that target', async () => {
    const browser = await openBrowser(tandem.url);
    const { page } = browser;
    try {
      await browser.open('#/');
      await page.getByText('has had gaps').first().waitFor();
      await page.getByText('The audit found 1 fault in anonymous/prod').waitFor();
      await browser.open('#/pairs/anonymous/prod');
      await page.getByText(/1 fault in what was checked: all series for .* of the last 24 h/u).waitFor();
      await page.getByText(/differ by replica.*job="self", instance="localhost:9090"/u).waitFor();
      await page.getByRole('table', { name: 'Faults' }).getByRole('link').click();
      await page.getByRole('table', { name: 'Copies of the samples' }).getByText('not emitted').first().waitFor();
      expect([await browser.flaws(), browser.problems]).toEqual([[], []]);
    } finally {
      await browser.close();
    }
  });
});
