import { type Protocol } from '@tandem/remote-write';
import { type BodySpec } from '../bodies/bodies.ts';

/** A kind of request bodies. */
export interface Workload {
  /** Short: `1.0/500`. */
  readonly id: string;
  readonly protocol: Protocol;
  /** Samples of one body. */
  readonly samples: number;
  /** Whose they are, in turn, two replicas each; default 16. */
  readonly clusters?: number;
  /** How many different ones; default 64. */
  readonly bodies?: number;
}

/** What is sent: as much as Prometheus sends at once by default, and a quarter of it, as it did for long. */
export const WORKLOADS = [
  { id: '1.0/500', protocol: 'v1', samples: 500 },
  { id: '1.0/2000', protocol: 'v1', samples: 2000 },
  { id: '2.0/500', protocol: 'v2', samples: 500 },
  { id: '2.0/2000', protocol: 'v2', samples: 2000 },
] as const satisfies readonly Workload[];

/** One of them. */
export type WorkloadId = (typeof WORKLOADS)[number]['id'];

/** What is measured where one kind of bodies has to do: of the chosen ones what Prometheus sends by default, else the first. */
export function mainWorkload(chosen: readonly WorkloadId[]): Workload {
  const id = chosen.includes('1.0/2000') ? '1.0/2000' : chosen[0];
  return WORKLOADS.find((workload) => workload.id === id) ?? WORKLOADS[0];
}

const BODIES = 64;

/** The bodies of a workload: all subjects get the same bytes. */
export function bodiesOf(workload: Workload, origin: Pick<BodySpec, 'seed' | 'startMs'>): BodySpec {
  const { protocol, samples, clusters, bodies: count = BODIES } = workload;
  const { seed, startMs } = origin;
  return { protocol, samples, count, seed, startMs, ...(clusters === undefined ? {} : { clusters }) };
}
