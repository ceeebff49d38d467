import type { Environment } from '@tandem/system-tests/harness/measure/machine';
import type { Percentiles } from '@tandem/system-tests/harness/measure/statistics';
import { mebibytes, table } from '@tandem/system-tests/harness/report/markdown';
import { type Service, SERVICES } from '@tandem/system-tests/harness/stage/instance';
import { sumOfWork, type WorkCounts } from '@tandem/system-tests/harness/stage/work-counts';

import { workTable } from '../work-table.ts';
import { PARTITIONS } from './installation.ts';

export interface ScaleOutLoad {
  /** Series per replica, of all clusters together. */
  readonly series: number;
  readonly clusters: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
}

export interface MemberRun {
  readonly service: Service;
  readonly cpuSeconds: number;
  readonly samples: number;
  readonly memoryBytes: number;
  /** For each request that any instance of ingest has received. */
  readonly work: WorkCounts;
}

export interface ScaleOutRun {
  /** Of each service. */
  readonly instances: number;
  /** Those that both replicas have sent while it was measured. */
  readonly samples: number;
  readonly brokerSeconds: number;
  readonly members: readonly MemberRun[];
  readonly delayMs: Percentiles;
}

/** The contents of `results/scaling-out.json`. */
export interface ScaleOutResult {
  readonly benchmark: 'scale-out';
  readonly environment: Environment;
  readonly load: ScaleOutLoad;
  readonly runs: readonly ScaleOutRun[];
}

export function renderScaleOut({ load, runs }: ScaleOutResult): readonly string[] {
  const counted = runs.flatMap((run) =>
    SERVICES.map((service) => ({
      name: `${run.instances} × ${service}`,
      work: sumOfWork(membersOf(run, service).map(({ work }) => work)),
    })),
  );
  return [
    `${load.clusters} pairs send ${load.series.toLocaleString('en')} real series at their own pace, to ${PARTITIONS}
partitions. The nth largest has about 1/n of the largest one's series. Each run is measured for ${load.seconds} s after
${load.warmUpSeconds} s. The CPU seconds are per million received samples.`,
    scaleOutTable(runs),
    'This is what the busiest instance has of the samples / of the CPU time, where 1 is an even share.',
    table(['instances', ...SERVICES], runs.map(sharesRow)),
    workTable('for each request', counted),
  ];
}

export function scaleOutTable(runs: readonly ScaleOutRun[]): string {
  const [firstTotal = NaN] = runs.map((run) => sumOf(costsOf(run)));
  const rows = runs.map((run) => {
    const total = sumOf(costsOf(run));
    return [
      String(run.instances),
      ...[...costsOf(run), total, total / firstTotal].map((cost) => cost.toFixed(2)),
      mebibytes(sumOf(run.members.map(({ memoryBytes }) => memoryBytes))),
      run.delayMs.p50.toFixed(0),
    ];
  });
  return table(['instances', ...SERVICES, 'broker', 'total', '÷ first row', 'MiB', 'median delay ms'], rows);
}

/** Returns the CPU seconds that ingest, dedup, rollup, forward and the broker each spent on a million samples. */
function costsOf(run: ScaleOutRun): readonly number[] {
  const own = SERVICES.map((service) => sumOf(membersOf(run, service).map(({ cpuSeconds }) => cpuSeconds)));
  return [...own, run.brokerSeconds].map((seconds) => (seconds * 1e6) / run.samples);
}

function sharesRow(run: ScaleOutRun): string[] {
  const shareOf = (service: Service, measure: 'samples' | 'cpuSeconds'): string => {
    const amounts = membersOf(run, service).map((member) => member[measure]);
    return ((Math.max(...amounts) * amounts.length) / sumOf(amounts)).toFixed(2);
  };
  const cells = SERVICES.map((service) => `${shareOf(service, 'samples')} / ${shareOf(service, 'cpuSeconds')}`);
  return [String(run.instances), ...cells];
}

function membersOf({ members }: ScaleOutRun, service: Service): readonly MemberRun[] {
  return members.filter((member) => member.service === service);
}

function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
