import type { Label } from '@tandem/prometheus/series';
import type { Element } from '@tandem/promql';
import type { ProvisionalTick } from '@tandem/promql/window';

import type { RecordedHistory } from '../evaluate/recorded-history.ts';

/** The results of one tenant at a tick, and the series that have ended then. */
export interface TickResults {
  readonly tenant: string;
  readonly timeMs: number;
  readonly elements: readonly Element[];
  readonly ended: readonly (readonly Label[])[];
}

/** Gives the results of a provisional pass to the alerts that read the history, and keeps them for the log. */
export class ProvisionalResults {
  readonly #tenant: string;
  readonly #tick: ProvisionalTick;
  readonly #history: RecordedHistory | undefined;
  readonly #elements: Element[] = [];
  readonly #ended: (readonly Label[])[] = [];

  /** @param history only the primary has one */
  constructor(tenant: string, tick: ProvisionalTick, history: RecordedHistory | undefined) {
    this.#tenant = tenant;
    this.#tick = tick;
    this.#history = history;
  }

  add(_timeMs: number, elements: readonly Element[], ended: readonly (readonly Label[])[] = []): void {
    if (this.#history === undefined) return;
    for (const element of elements) {
      this.#history.addProvisional(this.#tenant, this.#tick, element.labels, element.value);
      this.#elements.push(element);
    }
    for (const labels of ended) {
      this.#history.addProvisional(this.#tenant, this.#tick, labels);
      this.#ended.push(labels);
    }
  }

  /** All that was added, if anything. */
  get recorded(): TickResults | undefined {
    if (this.#elements.length + this.#ended.length === 0) return undefined;
    return { tenant: this.#tenant, timeMs: this.#tick.timeMs, elements: this.#elements, ended: this.#ended };
  }
}
