import { join } from 'node:path';

import type { Protocol } from '@tandem/remote-write';
import { ROOT, runToEnd } from '@tandem/testing';

import { pinned } from '../../measure/machine.ts';
import type { Percentiles } from '../../measure/statistics.ts';
import type { Pace } from './loop.ts';

/** A load generator's job, passed as JSON on its command line. */
export interface LoadJob {
  /** The connections are divided among these remote-write URLs. */
  readonly urls: readonly string[];
  readonly protocol: Protocol;
  /** The bodies in this file are sent round-robin. */
  readonly bodyFile: string;
  readonly samplesPerBody: number;
  readonly pace: Pace;
  /** Each connection has one request in flight. */
  readonly connections: number;
}

export interface LoadResult {
  readonly requests: number;
  readonly samples: number;
  /** The total size of the bodies. */
  readonly bytes: number;
  readonly wallSeconds: number;
  /** Latency counts from the due time in an open loop, and from sending in a closed one. */
  readonly latencyMs: Percentiles;
  /** The generator's own delay while a connection was free. Only an open loop has it. */
  readonly lateMs?: Percentiles;
}

const PROGRAM = join(ROOT, 'test/dist/harness/load/generator/main.js');
/** A run that exceeds its planned duration by this much is stuck. */
const TIMEOUT_MS = 120_000;

export type CpuAffinity = 'own-core' | 'anywhere';

/** Runs the load generator in its own process. Throws unless every request gets a 2xx. */
export async function runLoad(job: LoadJob, affinity: CpuAffinity = 'own-core'): Promise<LoadResult> {
  const program = { command: process.execPath, args: [PROGRAM, JSON.stringify(job)] };
  const command = affinity === 'own-core' ? await pinned('load', program) : program;
  const { until } = job.pace;
  const timeoutMs = TIMEOUT_MS + ('seconds' in until ? until.seconds * 1000 : 0);
  const { exit, output } = await runToEnd({ name: 'load', ...command, timeoutMs });
  if (exit.code !== 0) {
    throw new Error(`cannot load ${job.urls.join(', ')}: ${output.trim() || (exit.signal ?? 'no output')}`);
  }
  return JSON.parse(output) as LoadResult;
}
