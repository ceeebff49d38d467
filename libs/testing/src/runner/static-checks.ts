import { availableParallelism } from 'node:os';

import { type Command, inBackground, run, say } from './command.ts';
import type { Result } from './results.ts';

/** Checks the types, and makes the one build from which all processes under test start. */
export function build(): Promise<Result> {
  const parallel = `--parallel=${availableParallelism()}`;
  const command: Command = ['nx', 'run-many', '--targets=typecheck,bundle', parallel, '--outputStyle=static'];
  // The compiler is a Go program, and needs a sixth less CPU when it collects its garbage less often.
  return step('types and build', command, { GOGC: '400' });
}

/** Checks that the files which tools write are up to date, and then format and lint. */
export async function checkStatically(): Promise<Result[]> {
  const generated = await Promise.all([
    step('lock file', ['node', 'tools/check/lockcheck.mjs']),
    step('generated files', inBackground(['node', 'tools/generate/main.mjs', '--check'])),
    step('project references', inBackground(['nx', 'sync:check'])),
  ]);
  const format = await step('format', inBackground(['oxfmt', '--check']));
  // One linter takes all packages, because each start of it costs seconds. Its rule on module boundaries reads the graph
  // that `nx sync:check` has left.
  const lint = await step('lint', inBackground(['oxlint']));
  return [...generated, format, lint];
}

async function step(name: string, command: Command, env: NodeJS.ProcessEnv = {}): Promise<Result> {
  const began = performance.now();
  const { ok } = await run(command, env);
  say(`${ok ? 'PASS' : 'FAIL'} ${name}`);
  return {
    name,
    durationMs: performance.now() - began,
    passed: 0,
    failed: ok ? [] : ['see its output above'],
    skipped: [],
  };
}
