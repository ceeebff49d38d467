// Fuzzes every target and prints the outcomes as JSON. The arguments are the inputs for each target and their size.
import assert from 'node:assert/strict';
import { writeSync } from 'node:fs';

import { Random, testSeed } from '@tandem/testing';

import { TARGETS } from './targets.ts';

/** Unlike the clock, the time on a processor does not depend on what else the machine does. */
const MAX_CPU_MS = 15_000;
/** The cap on the heap does not cover buffers and the memories of WebAssembly. */
const MAX_RESIDENT_MIB = 1024;

const [runs = 0, room = 0] = process.argv.slice(2).map(Number);
const outcomes: Record<string, Record<string, number>> = {};
let mostCpuMs = 0;

for (const [name, target] of Object.entries(TARGETS)) {
  const counts: Record<string, number> = (outcomes[name] = {});
  const seeds = new Random(testSeed());
  for (let run = 0; run < runs; run++) {
    // If the process dies or hangs, its last line names the input.
    writeSync(2, `${name}: input ${run} of seed ${testSeed()}\n`);
    const work = await target(seeds.fork(), room);
    const before = process.cpuUsage();
    const outcome = await work();
    const { user, system } = process.cpuUsage(before);
    mostCpuMs = Math.max(mostCpuMs, Math.round((user + system) / 1000));
    assert(mostCpuMs < MAX_CPU_MS, `the input took ${mostCpuMs} ms`);
    assert(process.resourceUsage().maxRSS / 1024 < MAX_RESIDENT_MIB, `the input took over ${MAX_RESIDENT_MIB} MiB`);
    counts[outcome] = (counts[outcome] ?? 0) + 1;
  }
}
writeSync(1, `${JSON.stringify({ outcomes, mostCpuMs, residentMib: process.resourceUsage().maxRSS >> 10 })}\n`);
