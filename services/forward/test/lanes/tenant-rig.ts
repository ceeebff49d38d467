import type { WriteOutcome } from '@tandem/remote-write/client';

import { pass, Rig, scrape } from '../queue/rig.ts';
import type { Sample } from '../queue/store.ts';

export const THROTTLED = { outcome: 'retry', reason: 'throttled', status: 429, message: 'slow down' } as const;

/** A rig whose tenants each have series named after them, and whose store fails those in {@link failing}. */
export class TenantRig extends Rig {
  readonly failing = new Map<string, WriteOutcome>();
  readonly written: Sample[] = [];
  /** The samples that were sent again, not counting failed attempts and the single samples that serve as probes. */
  readonly repeats: string[] = [];

  constructor(config: object = {}) {
    super({ tenant_header: 'X-Scope-OrgID', ...config });
    const seen = new Set<string>();
    this.store.answer = ({ tenant = '', samples }) => {
      if (this.failing.has(tenant)) return this.failing.get(tenant);
      for (const sample of samples.length > 1 ? samples.map(String) : []) {
        if (seen.has(sample)) this.repeats.push(sample);
        seen.add(sample);
      }
      return undefined;
    };
  }

  /** Writes a record for each of the tenants at an interval. */
  async flow(tenants: readonly string[], durationMs: number, everyMs = 500): Promise<void> {
    for (let ms = 0; ms < durationMs; ms += everyMs) {
      for (const tenant of tenants) {
        const samples = scrape(2, this.records.length, `${tenant}-`);
        this.written.push(...samples);
        this.appendFor(tenant, samples);
      }
      await pass(everyMs);
    }
  }

  /** Returns the samples of a tenant that the store lacks. It takes none that is older than its series' latest. */
  missing(tenant = ''): Sample[] {
    const stored = new Set(this.store.samples.map(String));
    return this.written.filter((sample) => sample[0].startsWith(tenant) && !stored.has(String(sample)));
  }

  tenantsLogged(start: string): unknown[] {
    return this.logged.filter(({ message }) => String(message).startsWith(start)).map(({ tenant }) => tenant);
  }

  async series(name: string): Promise<readonly { readonly value: number }[]> {
    this.forwarder.collect();
    return (await this.metrics.read([name])).get(name) ?? [];
  }

  async gauge(name: string): Promise<number | undefined> {
    return (await this.series(name))[0]?.value;
  }
}
