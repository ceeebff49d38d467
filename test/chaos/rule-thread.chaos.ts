import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { launchTandem, tempDir, untilPasses } from '@tandem/testing';

import { bodyOf, post } from '../harness/load/write-request.ts';
import { metric, readiness } from '../harness/stage/tandem-api.ts';

const RULES = { groups: [{ name: 'g', interval: '1s', rules: [{ record: 'seen:count', expr: 'count(seen)' }] }] };
const CONFIG = 'stream: { partitions: 1 }\ndedup: { watermark_delay: 10s }\nrollup: { rule_files: [rules.yml] }';
/** Node loads this script before Tandem. On SIGUSR2, it fills only the heap of the thread that evaluates rules. */
const SABOTEUR = `
const { BroadcastChannel, isMainThread } = require('node:worker_threads');
const channel = new BroadcastChannel('saboteur');
if (isMainThread) process.on('SIGUSR2', () => channel.postMessage('now'));
channel.onmessage = () => {
  for (let list; process.argv[1].includes('rollup-worker'); ) list = new Array(50_000).fill(list);
};
channel.unref();`;

test('when the thread of the rules runs out of memory, another goes on with half the budget', async () => {
  const dir = tempDir('rule-thread');
  writeFileSync(join(dir.path, 'rules.yml'), JSON.stringify(RULES));
  writeFileSync(join(dir.path, 'saboteur.cjs'), SABOTEUR);
  const env = { NODE_OPTIONS: `--max-old-space-size=96 --require=${join(dir.path, 'saboteur.cjs')}` };
  const tandem = await launchTandem({ command: 'up', dir: dir.path, config: CONFIG, env });
  const untilRecordedAfter = (timeMs: number): Promise<void> =>
    untilPasses('a new result', async () => {
      await post(tandem.url, bodyOf({ metric: 'seen', cluster: 'c', replica: 'a', timestampsMs: [Date.now()] }));
      const text = await (await fetch(`${tandem.url}/federate?match[]=seen:count`)).text();
      expect(Number(/^seen:count.* 1 (\d+)$/mu.exec(text)?.[1])).toBeGreaterThan(timeMs);
    });
  try {
    await untilRecordedAfter(0);
    tandem.process.signal('SIGUSR2');
    await untilPasses('the death to be told', () => {
      expect(tandem.process.output.text).toMatch(/cannot evaluate rules: their thread has ended.*out of memory/u);
    });
    expect((await readiness(tandem.url)).status).toBe(200);
    await untilRecordedAfter(Date.now());
    expect(await metric(tandem.url, 'tandem_memory_budget_bytes')).toBe(24 * 1_048_576);
    expect(await metric(tandem.url, 'tandem_rollup_claimed_partitions')).toBe(2);
    expect(await tandem.stop()).toEqual({ code: 0, signal: null });
  } finally {
    await tandem.stop();
    await dir.remove();
  }
});
