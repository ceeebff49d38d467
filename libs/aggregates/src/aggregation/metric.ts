import type { MetricKind } from '../entries/index.ts';
import { Judge } from '../forms/judge.ts';
import type { Cluster } from './cluster.ts';
import type { Job } from './job.ts';
import type { Output } from './output.ts';
import { METRIC_BYTES } from './sizes.ts';
import { NextClose } from './slot.ts';

/** The series of one name in a job and cluster, which share a form. */
export class Metric {
  readonly key: string;
  readonly name: string;
  readonly cluster: Cluster;
  readonly job: Job;
  /** By the key of their labels. */
  readonly outputs = new Map<string, Output>();
  readonly nextClose = new NextClose();
  /** It is not part of a snapshot, and no aggregate depends on it. */
  judge = new Judge();
  /** An estimate of its memory. */
  bytes = METRIC_BYTES;
  entryType: MetricKind | undefined;
  /** When the version of the entries began that `entryType` comes from, Unix ms. */
  versionMs = NaN;

  constructor(key: string, name: string, cluster: Cluster, job: Job) {
    this.key = key;
    this.name = name;
    this.cluster = cluster;
    this.job = job;
  }
}
