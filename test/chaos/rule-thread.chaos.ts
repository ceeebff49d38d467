import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { launchTandem, tempDir, untilPasses } from '@tandem/testing';

import { bodyOf, post } from '../harness/load/write-request.ts';

const RULES = { groups: [{ name: 'g', interval: '1s', rules: [{ record: 'seen:count', expr: 'count(seen)' }] }] };
const CONFIG = 'stream: { partitions: 1 }\ndedup: { watermark_delay: 10s }\nrollup: { rule_files: [rules.yml] }';
/** Loaded before Tandem, this ends the thread of the rules at a signal, and no other. */
const SABOTEUR = `
const threads = require('node:worker_threads');
threads.Worker = class extends threads.Worker {
  constructor(file, options) {
    super(file, options);
    if (String(file).includes('rollup-worker')) process.on('SIGUSR2', () => this.terminate());
  }
};
require('node:module').syncBuiltinESMExports();`;

test('when the thread of the rules dies, the process says so and exits, and a restart goes on', async () => {
  const dir = tempDir('rule-thread');
  writeFileSync(join(dir.path, 'rules.yml'), JSON.stringify(RULES));
  writeFileSync(join(dir.path, 'saboteur.cjs'), SABOTEUR);
  const env = { NODE_OPTIONS: `--require=${join(dir.path, 'saboteur.cjs')}` };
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
    expect(await tandem.process.exited).toEqual({ code: 1, signal: null });
    expect(tandem.process.output.tail()).toContain('cannot evaluate rules: their thread has ended');
    await tandem.process.restart();
    await untilRecordedAfter(Date.now());
  } finally {
    await tandem.stop();
    await dir.remove();
  }
});
