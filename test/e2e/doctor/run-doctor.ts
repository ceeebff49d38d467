import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect } from '@jest/globals';
import { runTandem, untilPasses } from '@tandem/testing';

export interface Diagnosis {
  readonly code: number | null;
  readonly states: Readonly<Record<string, string>>;
  /** For each check: its summary, problems and remedies. */
  readonly texts: Readonly<Record<string, string>>;
}

interface Check {
  readonly name: string;
  readonly state: string;
  readonly summary: string;
  readonly findings: readonly { readonly problem: string; readonly remedy: string }[];
}

interface DoctorOptions {
  readonly flags?: readonly string[];
  readonly env?: Record<string, string>;
  readonly runWith?: readonly string[];
}

/** Runs `tandem doctor --json` in a folder, with the text of a configuration. */
export async function runDoctor(cwd: string, config: string, options: DoctorOptions = {}): Promise<Diagnosis> {
  const { flags = ['--timeout=2m'], env = {}, runWith = [] } = options;
  await writeFile(join(cwd, 'tandem.yaml'), config);
  const { exit, output } = await runTandem(['doctor', '--json', ...flags], { cwd, env, runWith });
  const { ok, checks } = JSON.parse(output) as { readonly ok: boolean; readonly checks: readonly Check[] };
  expect(ok).toBe(exit.code === 0);
  const textOf = ({ summary, findings }: Check): string =>
    [summary, ...findings.flatMap(({ problem, remedy }) => [problem, remedy])].join(' ');
  return {
    code: exit.code,
    states: Object.fromEntries(checks.map(({ name, state }) => [name, state])),
    texts: Object.fromEntries(checks.map((check) => [check.name, textOf(check)])),
  };
}

/** Repeats assertions about a diagnosis. Each one starts a process, and the services report only every three seconds. */
export function untilDiagnosed(assertions: () => Promise<void>): Promise<void> {
  return untilPasses('the diagnosis', assertions, 3000);
}

/** The environment of a process whose clock is ahead, until it gets SIGUSR2. */
export function clockAhead(seconds: number): Record<string, string> {
  const script = `const now = Date.now; Date.now = () => now() + ahead;
    let ahead = ${seconds * 1000}; process.on('SIGUSR2', () => (ahead = 0));`;
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(script)}` };
}
