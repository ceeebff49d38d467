import { QUEUES_APART_MS } from '@tandem/prometheus/series';

import { LATE_MS, OLD_MS } from '../forms/form.ts';
import type { Arrival } from '../forms/schedule.ts';
import type { Job } from './job.ts';

/** How far the senders of a cluster have come. Only dedup decides whether they are behind. Times are Unix ms. */
export class Cluster {
  readonly tenant: string;
  readonly name: string;
  readonly jobs = new Map<string, Job>();
  /** The time of its newest sample. */
  newestMs = 0;
  /** The append time of the last record of a backlog or a late fill, and how far the cluster was complete with it. */
  behindAtMs = 0;
  completeMs = 0;
  /** The append time of its last backlog's first record. */
  beganMs = 0;
  /** That of the last record with which one of its remote-write queues has begun to send that backlog. */
  resumedMs = 0;

  constructor(tenant: string, name: string) {
    this.tenant = tenant;
    this.name = name;
  }

  noteArrival({ newestMs, appendedMs, behindMs, filledMs }: Arrival): void {
    // A sample that is dated ahead says nothing about those before it.
    this.newestMs = Math.max(this.newestMs, Math.min(newestMs, appendedMs));
    if (behindMs !== undefined) this.#noteBacklog(newestMs, appendedMs, behindMs);
    else if (filledMs !== undefined && isLateFill(appendedMs - filledMs)) this.#noteBehind(appendedMs, filledMs);
  }

  #noteBacklog(newestMs: number, appendedMs: number, behindMs: number): void {
    if (appendedMs > this.behindAtMs + QUEUES_APART_MS) this.beganMs = this.resumedMs = appendedMs;
    // A record that ends before the time up to which the sender seemed complete is from a queue that resumes late.
    if (newestMs <= Math.min(behindMs, this.beganMs)) this.resumedMs = appendedMs;
    this.#noteBehind(appendedMs, behindMs);
  }

  #noteBehind(appendedMs: number, completeMs: number): void {
    this.behindAtMs = appendedMs;
    this.completeMs = completeMs;
  }

  /** Returns how much older a sample is than the newest. That says nothing while the whole cluster is behind. */
  ageOf(timeMs: number, appendedMs: number): number {
    return appendedMs - this.newestMs > LATE_MS ? 0 : this.newestMs - timeMs;
  }

  /**
   * Returns the log time until which a backlog may still bring samples from before a time. If a queue resumes at
   * 12:05:00, others may follow until 12:05:30. After that, only a backlog that has not come so far yet is waited for.
   */
  endOfBacklog(timeMs: number): number {
    return (this.completeMs < timeMs ? this.behindAtMs : this.resumedMs) + QUEUES_APART_MS;
  }
}

/** The other fills of such a hole are as late. Series that are much older have timestamps of their own. */
function isLateFill(ageMs: number): boolean {
  return ageMs > LATE_MS && ageMs <= OLD_MS;
}
