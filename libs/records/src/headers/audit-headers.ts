import type { RecordHeaders } from '@tandem/log';

/** A target under whose labels each replica scrapes something else. */
export interface DifferingTarget {
  readonly job: string;
  readonly instance: string;
}

/** An optional header of a result of the audit, written like the query of a URL: `job=…&instance=…` for each target. */
const DIFFERING = 'differing';
const MAX_VALUE_LENGTH = 200;

export function differingHeader(targets: readonly DifferingTarget[]): RecordHeaders {
  const query = new URLSearchParams();
  for (const { job, instance } of targets) {
    query.append('job', job.slice(0, MAX_VALUE_LENGTH));
    query.append('instance', instance.slice(0, MAX_VALUE_LENGTH));
  }
  return targets.length === 0 ? {} : { [DIFFERING]: query.toString() };
}

export function differingOf(headers: RecordHeaders): readonly DifferingTarget[] {
  const query = new URLSearchParams(headers[DIFFERING]);
  const instances = query.getAll('instance');
  return query.getAll('job').map((job, index) => ({ job, instance: instances[index] ?? '' }));
}
