import { fileURLToPath } from 'node:url';
import { runToEnd } from '@tandem/testing';
import { pinned } from '../measure/pin.ts';
import { type LoadJob, type LoadResult } from './job.ts';

const PROGRAM = fileURLToPath(new URL('./main.js', import.meta.url));
/** A run that exceeds its planned duration by this much is stuck. */
const TIMEOUT_MS = 120_000;

export type LoadPlace = 'own-core' | 'anywhere';

/** Runs the load generator in its own process. Throws unless every request gets a 2xx. */
export async function runLoad(job: LoadJob, place: LoadPlace = 'own-core'): Promise<LoadResult> {
  const program = { command: process.execPath, args: [PROGRAM, JSON.stringify(job)] };
  const command = place === 'own-core' ? await pinned('load', program) : program;
  const { until } = job.pace;
  const timeoutMs = TIMEOUT_MS + ('seconds' in until ? until.seconds * 1000 : 0);
  const { exit, output } = await runToEnd({ name: 'load', ...command, timeoutMs });
  if (exit.code !== 0) {
    throw new Error(`cannot load ${job.urls.join(', ')}: ${output.trim() || (exit.signal ?? 'no output')}`);
  }
  return JSON.parse(output) as LoadResult;
}
