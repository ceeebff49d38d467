import { SYSTEM_CLOCK } from '@tandem/runtime/lifecycle';
import { type Log } from '@tandem/log';
import { type Body, type BodySpec } from '../../bodies/bodies.ts';
import { samplesRecord, SAMPLES_TOPIC } from '../../bodies/samples-record.ts';
import { type Pace } from '../../load/job.ts';
import { runLoop, type Lane, type LaneEvents, type LoopResult } from '../../load/loop.ts';
import { logArrival } from '../log-arrival.ts';
import { CONNECTIONS } from '../options.ts';

export interface MadeBodies {
  readonly spec: BodySpec;
  readonly bodies: readonly Body[];
}

/**
 * Measures the log alone by appending one record per body, at the load generator's concurrency. Throws if an append
 * fails or an acknowledged record is missing.
 */
export async function appendAtPace(log: Log, { spec, bodies }: MadeBodies, pace: Pace): Promise<LoopResult> {
  const appends = bodies.map(({ cluster, replica, timestampMs, snappy }) => [
    samplesRecord(snappy, {
      pair: { cluster, replica },
      protocol: spec.protocol === 'v1' ? '1.0' : '2.0',
      samples: spec.samples,
      span: { minTimestampMs: timestampMs, maxTimestampMs: timestampMs },
    }),
  ]);
  const arrival = await logArrival(log, SAMPLES_TOPIC);
  const open = ({ answered, failed }: LaneEvents): Promise<Lane> =>
    Promise.resolve({
      send: (count) => void log.append(appends[count % appends.length] ?? []).then(answered, failed),
      close: () => undefined,
    });
  const result = await runLoop(open, CONNECTIONS, pace, SYSTEM_CLOCK);
  const { requests } = await arrival.count();
  if (requests === result.requests) return result;
  throw new Error(`the log acknowledged ${result.requests} records, of which ${requests} are in it`);
}
