import { cpuBetween, cpuOf, cpuSeconds } from '@tandem/system-tests/harness/measure/process-usage';
import { delay } from '@tandem/testing';

import { Clusters, type ClustersShape } from './clusters.ts';
import { type EventId, EVENTS } from './events.ts';
import type { Program } from './program.ts';
import { type EventRow, type EventsRun, eventTables } from './report.ts';
import type { Outlet } from './shard.ts';
import { Watch } from './watch.ts';

export interface RunOptions {
  readonly events: readonly EventId[];
  readonly warmUpSeconds: number;
  /** For how long an event is measured after its last step. */
  readonly seconds: number;
  readonly report: (line: string) => void;
}

const TICK_MS = 50;
const HEALTHY_SECONDS = 60;
/** The benchmark stops measuring a program whose store is still behind this long after an event's last step. */
const RECOVERY_MS = 300_000;

/** Sends all programs the same requests, and lets the events happen to them one after another. */
export async function runEvents(
  programs: readonly Program[],
  shape: ClustersShape,
  { events, warmUpSeconds, seconds, report }: RunOptions,
): Promise<EventsRun> {
  const cpuBefore = await cpuOf(process.pid);
  const startMs = Date.now();
  const clusters = new Clusters(shape, startMs, () => outletTo(programs));
  const ticking = setInterval(() => clusters.advance(Date.now()), TICK_MS);
  let watches = programs.map((program) => new Watch(program, clusters));
  const rows: EventRow[] = [];
  const measure = async (event: EventRow['event'], forSeconds: number): Promise<void> => {
    const dueMs = await settle(watches, forSeconds);
    const taken = watches.map((watch) => watch.takeRow(event, dueMs));
    rows.push(...taken);
    report(`${eventTables(taken, rows).join('\n')}\n`);
    const behind = watches.filter(({ isCurrent }) => !isCurrent);
    watches = watches.filter(({ isCurrent }) => isCurrent);
    for (const watch of behind) {
      report(`${watch.program.name} has not recovered, and is given up:\n${watch.program.trouble}`);
      await watch.stop();
      await watch.program.stop();
    }
  };
  try {
    await measure('warm-up', warmUpSeconds);
    await measure('healthy', HEALTHY_SECONDS);
    for (const event of events) {
      const left = watches.map(({ program }) => program);
      if (left.length === 0) break;
      report(`${event} begins`);
      await EVENTS[event](clusters, left);
      await measure(event, seconds);
    }
    const ownSeconds = cpuSeconds(cpuBetween(cpuBefore, await cpuOf(process.pid)));
    return { ...shape, rows, ownCores: (1000 * ownSeconds) / (Date.now() - startMs) };
  } finally {
    clearInterval(ticking);
    await Promise.all(watches.map((watch) => watch.stop()));
  }
}

/** Waits for the planned time, and then for the stores to be current. Returns the end of the planned time. */
async function settle(watches: readonly Watch[], seconds: number): Promise<number> {
  const giveUpMs = Date.now() + RECOVERY_MS;
  await delay(seconds * 1000);
  const dueMs = Date.now();
  await Promise.all(watches.map(({ program }) => program.readMetrics()));
  while (Date.now() < giveUpMs && !watches.every(({ isCurrent }) => isCurrent)) await delay(TICK_MS);
  return dueMs;
}

/** Each program has a connection of its own, so a slow one holds back no other. */
function outletTo(programs: readonly Program[]): Outlet {
  const connections = programs.map((program) => program.connect());
  return {
    send: (body, samples) => connections.forEach((connection) => connection.send(body, samples)),
    clear: () => connections.forEach((connection) => connection.clear()),
  };
}
