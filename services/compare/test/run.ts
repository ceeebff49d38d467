import { runCompare } from '../src/commands/compare.ts';

export type Flags = Partial<Parameters<typeof runCompare>[0]>;

/** Runs the command with its defaults, and a fixed seed. */
export function run(flags: Flags): ReturnType<typeof runCompare> {
  const nowMs = Date.now();
  const lists = {
    servers: [],
    match: [],
    queries: [],
    ignoredLabels: [],
    externalLabels: [],
    httpFiles: [],
    tenants: [],
  };
  const times = { fromMs: nowMs - 3_600_000, toMs: nowMs - 180_000, nowMs };
  return runCompare({ ...lists, ...times, series: 1000, seed: 1, ...flags }, { version: 'test' });
}
