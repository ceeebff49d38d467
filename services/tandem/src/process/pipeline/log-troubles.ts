import type { LogUsage } from '@tandem/log/embedded';
import type { Trouble } from '@tandem/notifier';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { type WhenFull, whenFull } from '../../setup/config/when-full.ts';
import { backlogShare, laggingConsumers } from '../../setup/log/space.ts';

/** At half of its room, a backlog can grow for as long again. The gap keeps one that hovers there from paging twice. */
const FILLING = { from: 1 / 2, until: 1 / 4 };
/** Behind a slow store the log is full on and off, which is one trouble. */
const STILL_FULL_MS = 60_000;
/** When a store returns, the senders' own backlogs arrive at once. Dedup and rollup get this long to take them. */
const CATCH_UP_MS = 60_000;
const REFUSING = 'Senders get 503, so no store gets new samples and no rule sees them.';
const REMEDY = 'Bring it back or remove it from the configuration, or enlarge the volume or storage.max_size.';
const OUTCOMES: Readonly<Record<WhenFull, string>> = {
  'drop-oldest': 'When space is short, a store that is behind loses its oldest samples.',
  refuse:
    'When space is short, samples past their retention time are lost. If that is not enough, senders are refused and rules stop.',
  'keep-all': 'When the log is full, senders are refused, and keep their samples for as long as they can.',
};

type TroubleConfig = Pick<TandemConfig, 'storage' | 'stream' | 'rollup' | 'forward'>;

/** Decides when the embedded log pages. Forward's process knows the consumers best, and ingest's is the one that refuses. */
export class LogTroubles {
  readonly #config: TroubleConfig;
  readonly #services: readonly string[];
  #isFilling = false;
  /** Since when each consumer has been among those that fill the log. */
  #laggingSinceMs = new Map<string, number>();
  #full: { readonly atMs: number; readonly troubles: readonly Trouble[] } | undefined;

  constructor(config: TroubleConfig, services: readonly string[]) {
    this.#config = config;
    this.#services = services;
  }

  /** @param nowMs by a clock that never goes back */
  at(nowMs: number, usage: LogUsage): readonly Trouble[] {
    const prefix = this.#config.stream.kafka.topic_prefix;
    // On a slow disk the log can be full before it has freed what was delivered, and so with a smaller backlog.
    this.#isFilling = backlogShare(usage, prefix) >= (this.#isFilling || usage.isFull ? FILLING.until : FILLING.from);
    const consumers = this.#isFilling && usage.isDiskExhausted !== true ? laggingConsumers(usage, prefix) : [];
    const blamed = this.#blame(consumers, nowMs);
    if (usage.isFull)
      this.#full = { atMs: nowMs, troubles: this.#ofFullLog(this.#full === undefined ? consumers : blamed, usage) };
    else if (nowMs - (this.#full?.atMs ?? nowMs) >= STILL_FULL_MS) this.#full = undefined;
    return [
      ...(this.#services.includes('forward') ? blamed.map((consumer) => this.#ofBacklog(consumer)) : []),
      ...(this.#services.includes('ingest') ? (this.#full?.troubles ?? []) : []),
    ];
  }

  #blame(consumers: readonly string[], nowMs: number): readonly string[] {
    this.#laggingSinceMs = new Map(consumers.map((each) => [each, this.#laggingSinceMs.get(each) ?? nowMs]));
    return [...this.#laggingSinceMs]
      .filter(([consumer, sinceMs]) => !/^(?:dedup|rollup)/u.test(consumer) || nowMs - sinceMs >= CATCH_UP_MS)
      .map(([consumer]) => consumer);
  }

  #ofBacklog(consumer: string): Trouble {
    const outcome = OUTCOMES[whenFull(this.#config)];
    return {
      labels: { alertname: 'TandemLogFilling', severity: 'critical', consumer },
      annotations: {
        summary: `The backlog of ${consumer} is filling Tandem’s log.`,
        description: `${outcome} ${REMEDY}`,
      },
    };
  }

  #ofFullLog(consumers: readonly string[], usage: LogUsage): readonly Trouble[] {
    const labels = { alertname: 'TandemLogFull', severity: 'critical' };
    if (consumers.length > 0) {
      return consumers.map((consumer) => ({
        labels: { ...labels, consumer },
        annotations: {
          summary: `Tandem’s log is full and waits for ${consumer}.`,
          description: `${REFUSING} ${REMEDY}`,
        },
      }));
    }
    // A log stays full for a while after its store has caught up. Other labels would page again for the same trouble.
    const earlier = usage.isDiskExhausted === true ? undefined : this.#full?.troubles;
    return (earlier ?? [{ labels }]).map((trouble) => ({ ...trouble, annotations: this.#describeLimit(usage) }));
  }

  #describeLimit({ maxBytes }: LogUsage): Trouble['annotations'] {
    const log = `Tandem’s log in ${this.#config.storage.path}`;
    return maxBytes === undefined
      ? { summary: `The disk of ${log} is full.`, description: `${REFUSING} Free space on it, or enlarge it.` }
      : {
          summary: `${log} has used up the room that storage.max_size gives it.`,
          description: `${REFUSING} Raise storage.max_size.`,
        };
  }
}
