import type { SamplesHeaders } from '@tandem/records';
import { inflate, parseRuns, type TargetRuns, targetRuns, throwIfNoMemory } from '@tandem/remote-write';

interface Body {
  readonly headers: Pick<SamplesHeaders, 'protocol' | 'samples' | 'targets'>;
  readonly value: Uint8Array | null;
  readonly replicaLabel: string | null;
}

const NO_RUNS: TargetRuns = { keys: [], counts: [] };

/** Returns the target of each sample of a body, from its header if that has them. An unreadable body has none. */
export function runsOf({ headers, value, replicaLabel }: Body, maxDecodedBytes: number): TargetRuns {
  if (value === null || headers.samples === 0) return NO_RUNS;
  const listed = headers.targets === undefined ? undefined : parseRuns(headers.targets, headers.samples);
  if (listed !== undefined) return listed;
  const protocol = headers.protocol === '1.0' ? 'v1' : 'v2';
  const inflated = inflate(value, maxDecodedBytes, (data) => targetRuns(protocol, data, replicaLabel));
  const result = inflated.ok ? inflated.value : inflated;
  if (!result.ok) throwIfNoMemory(result.problem);
  return result.ok ? result : NO_RUNS;
}
