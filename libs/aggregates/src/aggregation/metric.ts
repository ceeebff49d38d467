import type { MetricKind } from '../entries/index.ts';
import { LATE_MS } from '../forms/form.ts';
import { Judge } from '../forms/judge.ts';
import type { Arrival } from '../forms/schedule.ts';
import type { Output } from './output.ts';

/** Late samples that follow each other within this time belong to one backlog. */
const SAME_BACKLOG_MS = 180_000;

/** How far the senders of a cluster have come. Times are Unix ms. */
export class Cluster {
  readonly tenant: string;
  readonly name: string;
  /** The time of its newest sample. */
  newestMs = 0;
  /** The append times of its last late sample, and of the first one in that backlog. */
  lateMs = 0;
  resumedMs = 0;

  constructor(tenant: string, name: string) {
    this.tenant = tenant;
    this.name = name;
  }

  /** A sample that is dated ahead says nothing about those before it. */
  noteArrival({ newestMs, appendedMs }: Arrival): void {
    this.newestMs = Math.max(this.newestMs, Math.min(newestMs, appendedMs));
  }

  /** Returns how much older a sample is than the newest. That says nothing while the whole cluster is behind. */
  ageOf(timeMs: number, appendedMs: number): number {
    return appendedMs - this.newestMs > LATE_MS ? 0 : this.newestMs - timeMs;
  }

  noteTaken(timeMs: number, appendedMs: number): void {
    if (appendedMs - timeMs <= LATE_MS) return;
    if (appendedMs - this.lateMs > SAME_BACKLOG_MS) this.resumedMs = appendedMs;
    this.lateMs = appendedMs;
  }
}

/** The series of one name in a job and cluster, which share a form. */
export class Metric {
  readonly key: string;
  readonly name: string;
  readonly cluster: Cluster;
  /** By the key of their labels. */
  readonly outputs = new Map<string, Output>();
  /** It is not part of a snapshot, and no aggregate depends on it. */
  readonly judge = new Judge();
  entryType: MetricKind | undefined;
  /** When the version of the entries began that `entryType` comes from, Unix ms. */
  versionMs = NaN;

  constructor(key: string, name: string, cluster: Cluster) {
    this.key = key;
    this.name = name;
    this.cluster = cluster;
  }
}
