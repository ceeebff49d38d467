import { type Command, inBackground, run, say } from './command.ts';
import type { Result } from './results.ts';

/** Checks the types, and makes the one build from which all processes under test start. */
export function build(): Promise<Result> {
  return step('types and build', ['sh', '-c', 'tsc --build && node tools/build/bundle.mjs']);
}

/** Checks that the files which tools write are up to date. */
export async function checkGenerated(): Promise<Result[]> {
  return Promise.all([
    step('lock file', ['node', 'tools/check/lockcheck.mjs']),
    step('generated files', ['node', 'tools/generate/main.mjs', '--check']),
    step('project references', ['nx', 'sync:check']),
  ]);
}

/** Checks format and lint. The linter reads the project graph that {@link checkGenerated} has Nx write. */
export async function checkStyle(): Promise<Result[]> {
  return [await step('format', inBackground(['oxfmt', '--check'])), await step('lint', inBackground(['oxlint']))];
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
