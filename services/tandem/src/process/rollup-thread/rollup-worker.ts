// The entry of the thread that evaluates rules.

import { ActiveRules, createRollup, type RollupService, type SeriesLayout, type Store } from '@tandem/rollup';
import type { RollupRules } from '@tandem/rule-sources';
import { processBudget } from '@tandem/runtime/memory';

import { publishBodyPasses } from '../../setup/log/body-passes.ts';
import { VERSION } from '../../version.ts';
import { joinMainThread } from '../threads/main-thread.ts';
import { planSource } from './plan-source.ts';
import type { RollupHost, RollupWorker, RuleSource } from './rollup-thread.ts';
import { borrowLog } from '../threads/shared-log.ts';
import { BorrowedMetrics, borrowLogger } from '../threads/shared-telemetry.ts';

const bridge = joinMainThread<RollupHost>();
const metrics = new BorrowedMetrics(bridge);
const rules = new ActiveRules({ groups: [] });
const loading = new AbortController();
let layout: SeriesLayout = { version: 0, spread: [] };
let store: RuleSource['store'];
let service: RollupService | undefined;

function plan(source: RuleSource): RollupRules {
  ({ store } = source);
  return planSource(source);
}

bridge.offer<RollupWorker>({
  create: (options, version) => {
    if (version !== VERSION)
      throw new Error(`cannot start a thread: version ${VERSION} has been installed, so restart`);
    publishBodyPasses(metrics);
    const borrowed = { log: borrowLog(bridge), logger: borrowLogger(bridge), metrics };
    const isReceiving = (): Promise<boolean> => bridge.call('isReceiving');
    const areWindowsOverfull = (): Promise<boolean> => bridge.call('areWindowsOverfull');
    const common = { ...options, ...borrowed, rules, layout: () => layout };
    const namedStore = async (): Promise<Store | undefined> => {
      const source = store;
      if (source === undefined) return undefined;
      const [{ storeOf }, { labelsOfTenants }] = await Promise.all([
        import('@tandem/rollup/store-fill'),
        import('@tandem/dedup'),
      ]);
      return storeOf(source, { ...common, labelsOf: labelsOfTenants(source.labels), version: VERSION });
    };
    service = createRollup({
      ...common,
      isReceiving,
      areWindowsOverfull,
      store: namedStore,
      budget: processBudget(),
      now: Date.now,
    });
  },
  resetRules: (source) => rules.reset(plan(source)),
  replaceRules: (source) => void rules.replace(plan(source)),
  loadParts: async () => service?.loadParts(loading.signal),
  stopLoading: () => loading.abort(),
  start: async (active) => {
    layout = active;
    await service?.start();
  },
  stop: async () => service?.stop(),
  readiness: () => service?.readiness(),
  report: () => service?.report() ?? [],
  collect: () => metrics.collect(),
});
