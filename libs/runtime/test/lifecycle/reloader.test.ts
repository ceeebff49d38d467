import { describe, expect, test } from '@jest/globals';

import { type Reloaded, Reloader } from '../../src/lifecycle/index.ts';
import { type LogFields, NO_LOGGER } from '../../src/telemetry/logger.ts';
import { createMetrics } from '../../src/telemetry/metrics.ts';

function reloaderOf(read: () => Reloaded | Promise<Reloaded>) {
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const warnings: LogFields[] = [];
  const clock = { nowMs: 1_000_000 };
  const logger = { ...NO_LOGGER, warn: (fields: LogFields) => warnings.push(fields) };
  return { reloader: new Reloader({ read, metrics, logger, now: () => clock.nowMs }), metrics, warnings, clock };
}

describe('a configuration reload', () => {
  test('reports the applied keys and warns about keys that need a restart', async () => {
    const changes = { applied: ['log.level'], restart: ['storage.path'] };
    const { reloader, metrics, warnings, clock } = reloaderOf(() => changes);
    clock.nowMs = 2_000_000;
    await expect(reloader.reload()).resolves.toEqual({ ok: true, ...changes });
    expect(warnings).toEqual([{ keys: 'storage.path' }]);
    const text = await metrics.render();
    expect(text).toContain('tandem_config_last_reload_successful 1');
    expect(text).toContain('tandem_config_last_reload_success_timestamp_seconds 2000');
    expect(text).toContain('tandem_config_awaiting_restart{key="storage.path"} 1');
    changes.restart = [];
    await reloader.reload();
    expect(await metrics.render()).not.toContain('storage.path');
  });

  test('reports a failure and keeps the time of the last success', async () => {
    const { reloader, metrics, clock } = reloaderOf(() => {
      throw new Error('line 3: not a duration');
    });
    clock.nowMs = 2_000_000;
    const outcome = await reloader.reload();
    expect(outcome).toEqual({ ok: false, problem: expect.stringContaining('line 3: not a duration') });
    const text = await metrics.render();
    expect(text).toContain('tandem_config_last_reload_successful 0');
    expect(text).toContain('tandem_config_last_reload_success_timestamp_seconds 1000');
  });

  test('never overlaps with another', async () => {
    let reading = 0;
    let most = 0;
    const { reloader } = reloaderOf(async () => {
      most = Math.max(most, ++reading);
      await Promise.resolve();
      reading--;
      return { applied: [], restart: [] };
    });
    await Promise.all([reloader.reload(), reloader.reload(), reloader.reload()]);
    expect(most).toBe(1);
  });
});
