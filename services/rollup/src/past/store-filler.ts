import type { RecordAppender } from '@tandem/log';
import { LOOKBACK_MS } from '@tandem/rules/groups';
import { sealedUntil, UNSEALED_MS } from '@tandem/rules/parts';
import type { Window } from '@tandem/rules/reads';
import type { Logger } from '@tandem/runtime/telemetry';

import type { SharedParts } from '../long-windows/long-windows.ts';
import type { LogAccess } from '../settings.ts';
import type { Beginnings } from './beginnings.ts';
import type { FirstStart } from './first-start.ts';
import { PastSamples } from './past-samples.ts';
import type { Store } from './store.ts';
import { StoreFailures } from './store-failures.ts';
import { Wholeness } from './wholeness.ts';

export interface StoreFillerOptions extends LogAccess {
  readonly log: LogAccess['log'] & RecordAppender;
  readonly parts: SharedParts;
  readonly beginnings: Beginnings;
  readonly firstStart: FirstStart;
  /** Resolves to nothing while no store is set. */
  readonly store?: (() => Promise<Store | undefined>) | undefined;
  readonly logger: Logger;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** Asks the store for the spans that the long windows of each tenant lack. */
export class StoreFiller {
  readonly failures: StoreFailures;
  readonly #options: StoreFillerOptions;
  readonly #windows: readonly Window[];
  /** By tenant, when the store first and last had nothing, Unix ms. */
  readonly #emptyMs = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();

  constructor(options: StoreFillerOptions, windows: readonly Window[]) {
    this.#options = options;
    this.failures = new StoreFailures(options);
    this.#windows = windows;
  }

  /** Fills the windows of all tenants that send, except those of a first start that have only just begun. */
  async fill(): Promise<void> {
    const { beginnings, firstStart, now } = this.#options;
    const store = this.#lacking().length === 0 ? undefined : await this.#options.store?.();
    const range = { fromMs: now() - LOOKBACK_MS, toMs: now() };
    const sending = store && (await new PastSamples(this.#options, 'source').scan(range)).tenants;
    for (const tenant of this.failures.tenants) if (sending?.has(tenant) !== true) this.failures.retain(tenant, []);
    if (store === undefined) return;
    const isFirst = firstStart.isOpen(now()) && this.#windows.every((window) => beginnings.isOfFirstStart(window));
    for (const tenant of sending ?? [])
      if (!isFirst || firstStart.isDue(tenant, now())) await this.#fillTenant(tenant, store);
  }

  /** Fills the windows of the tenants that wait for that at a first start. */
  async fillNewTenants(): Promise<void> {
    const { firstStart, now } = this.#options;
    if (firstStart.isOver(now())) return;
    for (const tenant of firstStart.tenants.keys()) {
      if (this.#awaiting(tenant).length === 0 || !firstStart.isDue(tenant, now(), this.failures.lastMs(tenant)))
        continue;
      const store = await this.#options.store?.();
      if (store !== undefined) await this.#fillTenant(tenant, store);
    }
  }

  /** A failure leaves the other tenants alone. */
  async #fillTenant(tenant: string, store: Store): Promise<void> {
    const { log, parts, firstStart, logger, now, signal } = this.#options;
    // A metric may be as new as its rule, so an empty store is asked again after an hour, and then ever more rarely.
    const { firstMs = now(), lastMs = -Infinity } = this.#emptyMs.get(tenant) ?? {};
    const windows = now() - lastMs < Math.max(UNSEALED_MS, lastMs - firstMs) ? [] : this.#lacking(tenant);
    try {
      if (windows.length > 0 && !(await store.fillSpans(tenant, windows, signal)))
        this.#emptyMs.set(tenant, { firstMs, lastMs: now() });
    } catch (error) {
      signal.throwIfAborted();
      await this.failures.note(tenant, windows, error);
      logger.warn({ tenant, error }, 'cannot fill new long windows from the store, trying again within half an hour');
      return;
    }
    this.failures.retain(tenant, []);
    const answered = firstStart.tenants.has(tenant) ? this.#awaiting(tenant) : [];
    signal.throwIfAborted();
    if (answered.length > 0) await log.append([firstStart.answer('spans', answered, tenant, now())]);
    await parts.index.refresh(signal);
  }

  #awaiting(tenant: string): readonly Window[] {
    return this.#options.firstStart.awaiting('spans', this.#windows, tenant, this.#options.now());
  }

  #lacking(tenant?: string): readonly Window[] {
    const { beginnings, parts, now } = this.#options;
    const wholeness = new Wholeness({ beginnings, index: parts.index, logStarts: {}, tenant, timeMs: now() });
    return wholeness.lackingAmong(this.#windows, sealedUntil(now()));
  }
}
