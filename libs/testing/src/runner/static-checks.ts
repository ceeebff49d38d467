import { availableParallelism } from 'node:os';

import { type Command, inBackground, run, say } from './command.ts';
import type { Result } from './results.ts';

/** Checks the types, and makes the one build from which all processes under test start. */
export function build(): Promise<Result> {
  return step('types and build', nxTargets('typecheck', 'bundle'));
}

/** Checks that the files which tools write are up to date, and then format and lint. */
export async function checkStatically(): Promise<Result[]> {
  const generated = await Promise.all([
    step('lock file', ['node', 'tools/check/lockcheck.mjs']),
    step('generated files', ['node', 'tools/generate/main.mjs', '--check']),
    step('project references', ['nx', 'sync:check']),
  ]);
  // The manual and the deployment belong to no package.
  const format = await step('format', inBackground(['oxfmt', '--check']));
  // Tests are running from the build, which Nx must not restore from its cache meanwhile.
  const lint = await step('lint', inBackground([...nxTargets('lint'), '--excludeTaskDependencies']));
  return [...generated, format, lint];
}

/** Has Nx run some targets of all packages. It skips those whose inputs are unchanged. */
function nxTargets(...targets: readonly string[]): Command {
  const parallel = `--parallel=${availableParallelism()}`;
  return ['nx', 'run-many', `--targets=${targets.join()}`, parallel, '--outputStyle=static'];
}

async function step(name: string, command: Command): Promise<Result> {
  const began = performance.now();
  const { ok } = await run(command);
  say(`${ok ? 'PASS' : 'FAIL'} ${name}`);
  return {
    name,
    durationMs: performance.now() - began,
    passed: 0,
    failed: ok ? [] : ['see its output above'],
    skipped: [],
  };
}
