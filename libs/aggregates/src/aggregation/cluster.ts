import { LATE_MS } from '../forms/form.ts';
import type { Arrival } from '../forms/schedule.ts';
import type { Job } from './job.ts';
import { ScrapeReports } from './scrape-reports.ts';

/** After an outage, a sender's queues resume up to this far apart, because each may try several dead connections. */
export const RESUMING_MS = 300_000;

/** How far the senders of a cluster have come. Times are Unix ms. */
export class Cluster {
  readonly tenant: string;
  readonly name: string;
  readonly jobs = new Map<string, Job>();
  readonly reports = new ScrapeReports();
  /** The time of its newest sample. */
  newestMs = 0;
  /** The append time of its last record. */
  heardMs = 0;
  /** The time of its newest sample before it last fell silent. */
  pausedMs = 0;
  /** The append time of the record that ended that silence. */
  resumedMs = 0;
  /** The append time of its last late sample from before the end of that silence. */
  lateMs = 0;

  constructor(tenant: string, name: string) {
    this.tenant = tenant;
    this.name = name;
  }

  noteArrival({ newestMs, appendedMs }: Arrival): void {
    if (this.heardMs > 0 && appendedMs - this.heardMs > LATE_MS) {
      this.pausedMs = this.newestMs;
      this.resumedMs = appendedMs;
    }
    this.heardMs = Math.max(this.heardMs, appendedMs);
    // A sample that is dated ahead says nothing about those before it.
    this.newestMs = Math.max(this.newestMs, Math.min(newestMs, appendedMs));
  }

  /** Returns how much older a sample is than the newest. That says nothing while the whole cluster is behind. */
  ageOf(timeMs: number, appendedMs: number): number {
    return appendedMs - this.newestMs > LATE_MS ? 0 : this.newestMs - timeMs;
  }

  forgetReports(): void {
    if (this.heardMs > this.resumedMs + RESUMING_MS) this.reports.forget(this.newestMs);
    else this.reports.forget(this.pausedMs);
  }

  noteTaken(timeMs: number, appendedMs: number): void {
    if (timeMs < this.resumedMs && appendedMs - timeMs > LATE_MS) this.lateMs = appendedMs;
  }
}
