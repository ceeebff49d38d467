import type { Handlers } from '@tandem/admin/console/handlers';
import { fromLog, sharedRead, WAIT_MS } from '@tandem/admin/console/shared-read';
import { embeddedDriverOf } from '@tandem/admin/log/embedded';
import type { Instance, Instances } from '@tandem/admin/status/instances';
import type { ConsumerRow, Facts, InstanceList, Store, SystemViews } from '@tandem/api/system';

import { differenceFindings, instanceClockFindings, isClockOff, oddlyConfigured } from '../findings/instances.ts';
import { damageFindings, spaceFacts, spaceFindings } from '../findings/log-space.ts';
import { examineLeases, examineLog } from '../findings/stores.ts';
import { type ConsumerLag, measureLag } from '../lag/measure-lag.ts';
import type { ConsoleContext } from './context.ts';
import { describeTargets } from './targets.ts';

/** Measuring the lag takes a few requests for each partition, and asking Redis takes a connection. */
const LAG_FRESH_MS = 1500;
const STORES_FRESH_MS = 10_000;
const MAX_LAG_MS = 60_000;
const MAX_CELLS = 64;

export type InstallationViews = Omit<SystemViews, 'rejects' | 'reject'>;

export function systemViews(context: ConsoleContext): Handlers<InstallationViews>['views'] {
  const { log, config, now, openRejects } = context;
  const readLag = sharedRead(LAG_FRESH_MS, () =>
    fromLog((signal) => measureLag(log, config(), { now, signal }), MAX_LAG_MS),
  );
  const lag = (): Promise<readonly ConsumerLag[]> => fromLog(readLag);
  return {
    targets: async () => {
      const rejects = openRejects().then((open) => open.rejects);
      return describeTargets(config(), await Promise.all([context.instances(), lag(), rejects]));
    },
    lag: async () => ({ consumers: (await lag()).map(consumerRow) }),
    instances: async () => listInstances(await context.instances()),
    stores: sharedRead(STORES_FRESH_MS, async () => {
      const stores = await Promise.all([describeLog(context), examineLeases(context.installation(), WAIT_MS)]);
      return { log: stores[0], leases: stores[1], versions: versions(context) };
    }),
    configuration: context.configuration,
  };
}

async function describeLog(context: ConsoleContext): Promise<Store> {
  const { log, config, now } = context;
  const store = await examineLog(context.installation(), log, WAIT_MS);
  const driver = embeddedDriverOf(log);
  if (driver === undefined) return store;
  const { instances } = await context.instances();
  return {
    ...store,
    facts: [...store.facts, ...spaceFacts(config(), driver.usage(), instances, now())],
    findings: [...damageFindings(driver.damage()), ...spaceFindings(config(), instances), ...store.findings],
  };
}

function consumerRow({ name, topic, cells }: ConsumerLag): ConsumerRow {
  const slowest = cells.toSorted((a, b) => b.seconds - a.seconds).slice(0, MAX_CELLS);
  return { name, topic, partitions: cells.length, cells: slowest.sort((a, b) => a.partition - b.partition) };
}

function listInstances({ instances, problem }: Instances): InstanceList {
  const odd = new Set(oddlyConfigured(instances));
  const rows = instances.map((instance) => {
    const { id, url, services, version, startedAtMs, configHash, notReady } = instance.report;
    const { clockSkewMs: clockOffsetMs } = instance;
    return {
      id,
      url,
      services,
      version,
      startedAtMs,
      configHash,
      notReady,
      clockOffsetMs,
      state: stateOf(instance),
      isClockOff: isClockOff(clockOffsetMs),
      isConfigOdd: odd.has(instance),
    };
  });
  const findings = [...differenceFindings(instances), ...instanceClockFindings(instances)];
  return { instances: rows, findings, problem: problem?.message ?? null };
}

function stateOf({ isSilent, report }: Instance): InstanceList['instances'][number]['state'] {
  if (isSilent) return 'silent';
  return report.notReady.length === 0 ? 'ready' : 'not ready';
}

function versions({ build }: ConsoleContext): Facts {
  return [
    ['Tandem', build],
    ['Node.js', process.version],
    ['Platform', `${process.platform} on ${process.arch}`],
  ];
}
