import { spawn } from 'node:child_process';
import { once } from 'node:events';

import { reapProcess, spareProcess } from '../launch/reaper.ts';

/** Runs a command with this process's input and output, and returns its exit code. It ends if this process does. */
export async function runInForeground(
  [program = '', ...args]: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<number> {
  const child = spawn(program, args, { stdio: 'inherit', env: { ...process.env, ...env } });
  await once(child, 'spawn');
  const pid = Number(child.pid);
  reapProcess(pid);
  const [code] = (await once(child, 'exit')) as [number | null];
  spareProcess(pid);
  return code ?? 1;
}
