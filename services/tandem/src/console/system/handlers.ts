import type { Handlers } from '@tandem/admin/console/handlers';
import type { Instance, Instances } from '@tandem/admin/status/instances';
import type { ConsumerRow, Facts, InstanceList, Store, SystemActions, SystemViews } from '@tandem/api/system';
import { printConfig } from '@tandem/runtime/config';

import { currentInstances } from '../../operations/context.ts';
import {
  differenceFindings,
  instanceClockFindings,
  isClockOff,
  oddlyConfigured,
} from '../../operations/health/compare-instances.ts';
import { damageFindings, spaceFacts, spaceFindings } from '../../operations/health/log-space.ts';
import { examineLeases, examineLog } from '../../operations/health/stores.ts';
import { type ConsumerLag, measureLag } from '../../operations/lag/measure-lag.ts';
import { tandemSchema } from '../../setup/config/schema.ts';
import { embeddedDriverOf } from '../../setup/log/space.ts';
import { describeVersion } from '../../version.ts';
import type { ConsoleContext } from '../context.ts';
import { filterRejects, openRejectsOf, rejectReader } from './rejects.ts';
import { retryAction } from './retry.ts';
import { fromLog, sharedRead, WAIT_MS } from './shared-read.ts';
import { describeTargets } from './targets.ts';

/** Measuring the lag takes a few requests for each partition, and asking Redis takes a connection. */
const LAG_FRESH_MS = 1500;
const STORES_FRESH_MS = 10_000;
const MAX_LAG_MS = 60_000;
const MAX_CELLS = 64;

export function systemHandlers(context: ConsoleContext): Handlers<SystemViews, SystemActions> {
  const { log, config, now } = context;
  const openRejects = openRejectsOf(context);
  const readReject = rejectReader(context);
  const readLag = sharedRead(LAG_FRESH_MS, () =>
    fromLog((signal) => measureLag(log, config(), { now, signal }), MAX_LAG_MS),
  );
  const lag = (): Promise<readonly ConsumerLag[]> => fromLog(readLag);
  return {
    views: {
      targets: async () => {
        const rejects = openRejects().then((open) => open.rejects);
        return describeTargets(config(), await Promise.all([currentInstances(context), lag(), rejects]));
      },
      lag: async () => ({ consumers: (await lag()).map(consumerRow) }),
      instances: async () => listInstances(await currentInstances(context)),
      stores: sharedRead(STORES_FRESH_MS, async () => {
        const stores = await Promise.all([describeLog(context), examineLeases(config(), WAIT_MS)]);
        return { log: stores[0], leases: stores[1], versions: versions() };
      }),
      configuration: () => ({ yaml: printConfig(tandemSchema, config()), awaitingRestart: context.awaitingRestart() }),
      rejects: async (query) => filterRejects(await openRejects(), query),
      reject: (query, { request }) => readReject(query, request.signal),
    },
    actions: { retry: retryAction(context) },
  };
}

async function describeLog(context: ConsoleContext): Promise<Store> {
  const { log, config, now } = context;
  const store = await examineLog(config(), log, WAIT_MS);
  const driver = embeddedDriverOf(log);
  if (driver === undefined) return store;
  const { instances } = await currentInstances(context);
  return {
    ...store,
    facts: [...store.facts, ...spaceFacts(config(), driver.usage(), instances, now())],
    findings: [...damageFindings(driver.damage()), ...spaceFindings(instances), ...store.findings],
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
      ...{ id, url, services, version, startedAtMs, configHash, notReady, clockOffsetMs },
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

function versions(): Facts {
  return [
    ['Tandem', describeVersion()],
    ['Node.js', process.version],
    ['Platform', `${process.platform} on ${process.arch}`],
  ];
}
