import type { NotificationEntry, Silence } from '@tandem/alertmanager';

import type { LocalCopy } from '../../src/import/local-copy.ts';
import type { Snapshots } from '../../src/import/snapshot-directory.ts';
import { type Process, type SimulatedCluster, START_MS } from './simulated-cluster.ts';

const PERIOD_MS = 5000;
export const LIFETIME_MS = 4 * PERIOD_MS;

export function routesWith(groupInterval: string, repeatInterval = '4h'): string {
  const timers = `group_wait: 1s, group_interval: ${groupInterval}, repeat_interval: ${repeatInterval}`;
  return `route: { receiver: team, group_by: [alertname], ${timers} }\nreceivers: [{ name: team }]`;
}

/** Posts one alert as Prometheus does, again and again. */
export class Sender {
  to: readonly Process[];
  readonly #world: SimulatedCluster;
  readonly #alert: { readonly labels: Record<string, string>; readonly startsAtMs: number };

  private constructor(world: SimulatedCluster, to: readonly Process[], labels: Record<string, string>) {
    this.#world = world;
    this.to = to;
    this.#alert = { labels, startsAtMs: world.time.nowMs };
  }

  static start(
    world: SimulatedCluster,
    to: readonly Process[],
    labels: Record<string, string> = { alertname: 'X' },
  ): Sender {
    const sender = new Sender(world, to, labels);
    sender.#repeat();
    return sender;
  }

  /** Posts the alert's end, and nothing after it. */
  resolve(to = this.to, agoMs = 0): void {
    for (const one of to) void one.post({ ...this.#alert, endsAtMs: this.#world.time.nowMs - agoMs });
    this.to = [];
  }

  #repeat(): void {
    const { time } = this.#world;
    for (const one of this.to) void one.post({ ...this.#alert, endsAtMs: time.nowMs + LIFETIME_MS });
    time.after(PERIOD_MS, () => this.#repeat());
  }
}

/** Lists what the receiver has been told, with one line for each notification. */
export function story({ deliveries }: SimulatedCluster): readonly string[] {
  return deliveries.map(({ notification: { alerts } }) =>
    alerts.map(({ labels, resolved }) => `${[...labels.values()].join('')} ${resolved ? 'ends' : 'fires'}`).join(', '),
  );
}

/** Silences an alert for an hour, and returns the ID. */
export async function silence(world: SimulatedCluster, { service }: Process, alertname: string): Promise<string> {
  const setting = service.backend.setSilence(undefined, {
    matcherSets: [[{ type: '=', name: 'alertname', value: alertname }]],
    endsAtMs: START_MS + 3_600_000,
    createdBy: 'on-call',
    comment: '',
    annotations: new Map(),
  });
  await world.run(3100);
  const outcome = await setting;
  if (outcome.kind !== 'set') throw new Error(`cannot set the silence: ${outcome.kind}`);
  return outcome.id;
}

export class MemoryDisk implements LocalCopy {
  readonly isReadAtStart = true;
  isFull = false;
  #stored: Snapshots = { silences: [], entries: [] };

  takeStored(): readonly Snapshots[] {
    return [this.#stored];
  }

  saveSilences(silences: Iterable<Silence>): Promise<void> {
    return this.#save({ silences: [...silences] });
  }

  saveEntries(entries: Iterable<NotificationEntry>): Promise<void> {
    return this.#save({ entries: [...entries] });
  }

  #save(part: Partial<Snapshots>): Promise<void> {
    if (this.isFull) return Promise.reject(new Error('no space left on device'));
    this.#stored = { ...this.#stored, ...part };
    return Promise.resolve();
  }
}
