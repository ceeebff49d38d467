import type { Command } from 'commander';

import { bashScript } from './bash.ts';
import { candidatesOf, type OtherFlags } from './candidates.ts';
import { fishScript } from './fish.ts';
import { zshScript } from './zsh.ts';

const SCRIPTS = { bash: bashScript, zsh: zshScript, fish: fishScript };

export type Shell = keyof typeof SCRIPTS;

/** Returns a script that holds all candidates, so that the Tab key never waits for Node.js to start. */
export function completionScript(shell: Shell, program: Command, others: OtherFlags): string {
  return SCRIPTS[shell](candidatesOf(program, others));
}
