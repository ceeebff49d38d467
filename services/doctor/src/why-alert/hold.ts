import { formatTime } from '@tandem/admin/text/times';
import type { PastAlert } from '@tandem/rule-tools';
import { MISSING_CLUSTERS } from '@tandem/rules/alerts';

/**
 * Says whether an alert stays as it was because of a cluster, or returns the empty string.
 *
 * @param stoppedBeforeMs a cluster whose last evaluation is earlier has a clock that stands still
 */
export function describeHold({ annotations, evaluations, end }: PastAlert, stoppedBeforeMs: number): string {
  if (end !== undefined) return '';
  const missing = annotations.find(({ name }) => name === MISSING_CLUSTERS)?.value;
  if (missing !== undefined)
    return `Its last evaluation lacked these clusters, which may hold it as it was: ${missing}.`;
  const { cluster, timeMs = Infinity } = evaluations.at(-1) ?? {};
  if (cluster === undefined || timeMs >= stoppedBeforeMs) return '';
  return `The samples of ${cluster} end at about ${formatTime(timeMs)}, so it stays as it was until they go on.`;
}
