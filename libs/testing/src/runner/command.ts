import { spawn } from 'node:child_process';
import { join } from 'node:path';

/** The repository's root. */
export const ROOT = join(import.meta.dirname, '../../../..');

/** A program and its arguments. */
export type Command = readonly [program: string, ...args: string[]];

export interface CommandResult {
  readonly ok: boolean;
  /** The end of its standard output. */
  readonly output: string;
}

const KEPT_CHARACTERS = 100_000;

/** Runs a command at the root, with the tools of `node_modules` on its path, and passes its output on. */
export function run([program, ...args]: Command, env: NodeJS.ProcessEnv = {}): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const PATH = `${join(ROOT, 'node_modules/.bin')}:${process.env['PATH'] ?? ''}`;
    const child = spawn(program, args, {
      cwd: ROOT,
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, PATH, ...env },
    });
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      process.stdout.write(text);
      output = (output + text).slice(-KEPT_CHARACTERS);
    });
    child.once('error', reject);
    child.once('close', (code) => resolve({ ok: code === 0, output }));
  });
}

/** Lowers a command's priority, so that it computes while the brokers and services under test wait. */
export function inBackground(command: Command): Command {
  return ['nice', '-n', '7', ...command];
}

/**
 * Lowers a command's priority a little. Podman puts all containers into one cgroup, which gets no more CPU than a single
 * thread outside it. Beside dozens of equal threads, a stack's scrapes and shutdowns miss their deadlines.
 */
export function behindServers(command: Command): Command {
  return ['nice', '-n', '4', ...command];
}

/** Builds the image, and runs a command in a network namespace with a container engine of its own. */
export function withContainerEngine(command: Command): Command {
  return [process.execPath, join(ROOT, 'libs/testing/dist/containers/main.js'), ...command];
}

/** Prints a line. */
export function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
