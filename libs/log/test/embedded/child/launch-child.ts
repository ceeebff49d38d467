import { join } from 'node:path';

import { launch, type LaunchedProcess } from '@tandem/testing';

/** Returns the Node arguments that run a child command on a data directory. */
export function childArgs(path: string, ...command: string[]): string[] {
  return [join(import.meta.dirname, 'main.ts'), path, ...command];
}

/** Starts a child process on a data directory. See main.ts for the commands. */
export function launchChild(path: string, ...command: string[]): Promise<LaunchedProcess> {
  return launch({
    name: command.join(' '),
    command: process.execPath,
    args: childArgs(path, ...command),
    ready: (child) => child.output.sinceMark.includes('open\n'),
  });
}
