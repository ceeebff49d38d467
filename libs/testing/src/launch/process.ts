import { type ChildProcess, spawn } from 'node:child_process';

import { type Truthy, until } from '../until.ts';
import { Output } from './output.ts';
import { reapProcess, spareProcess } from './reaper.ts';
import { blockUntilStopped } from './stopped.ts';

const OUTPUT_GRACE_MS = 500;

export interface LaunchOptions {
  /** A short name for messages, such as `prometheus-a`. */
  readonly name: string;
  readonly command: string;
  readonly args?: readonly string[];
  /** A wrapper that replaces itself with the command, such as `setpriv`. */
  readonly runWith?: readonly string[] | undefined;
  readonly cwd?: string;
  /** These variables are added to the inherited environment. `undefined` removes one. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** This is polled until it returns true. Without it the process counts as ready once it is spawned. */
  readonly ready?: (process: LaunchedProcess) => boolean | Promise<boolean>;
  /** Defaults to the timeout of {@link until}. */
  readonly readyTimeoutMs?: number;
  /** `stop` sends SIGKILL after this time. The default is 10 s. */
  readonly stopTimeoutMs?: number;
  /** The default is 256 Ki characters. */
  readonly maxOutputChars?: number;
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface WaitForLine {
  /** Defaults to the timeout of {@link until}. */
  readonly timeoutMs?: number;
}

/** A child process that can be restarted. It is killed when the test process ends, even by SIGKILL. */
export class LaunchedProcess {
  readonly options: LaunchOptions;
  readonly output: Output;
  #child: ChildProcess | undefined;
  #exit: Exit | undefined;
  #exited: Promise<Exit> = Promise.resolve({ code: null, signal: null });
  #stopped = false;

  constructor(options: LaunchOptions) {
    this.options = options;
    this.output = new Output(options.maxOutputChars ?? 256 * 1024);
  }

  get name(): string {
    return this.options.name;
  }

  /** The process id of the current or last run. */
  get pid(): number {
    const pid = this.#child?.pid;
    if (pid === undefined) throw new Error(`cannot tell the process id of ${this.name}: it was not started`);
    return pid;
  }

  get running(): boolean {
    return this.#child !== undefined && this.#exit === undefined;
  }

  /** The result of the last run, or `undefined` while it runs. */
  get exit(): Exit | undefined {
    return this.#exit;
  }

  /** Resolves when the present run has ended. */
  get exited(): Promise<Exit> {
    return this.#exited;
  }

  /**
   * Starts the process and waits until it is ready.
   *
   * @throws {Error} with its last output, if it is not ready in time; it is then killed
   */
  async start(): Promise<this> {
    if (this.running) throw new Error(`cannot start ${this.name}: it is running`);
    await this.#spawn();
    const { ready } = this.options;
    if (ready === undefined) return this;
    try {
      const timeoutMs = this.options.readyTimeoutMs;
      await this.waitFor(() => ready(this), { what: `${this.name} to become ready`, timeoutMs });
    } catch (error) {
      await this.kill();
      throw error;
    }
    return this;
  }

  #spawn(): Promise<void> {
    const { runWith = [], cwd, env } = this.options;
    const [command, ...before] = [...runWith, this.options.command];
    const args = [...before, ...(this.options.args ?? [])];
    const merged = Object.entries({ ...process.env, ...env }).filter(([, value]) => value !== undefined);
    const child = spawn(command, args, { cwd, env: Object.fromEntries(merged), stdio: ['ignore', 'pipe', 'pipe'] });
    this.#child = child;
    this.#exit = undefined;
    this.#stopped = false;
    this.output.mark();
    this.output.attach(child.stdout);
    this.output.attach(child.stderr);
    this.#exited = new Promise((resolve) => {
      let over = false;
      const ended = (code: number | null, signal: NodeJS.Signals | null) => {
        if (over) return;
        over = true;
        if (child.pid !== undefined) spareProcess(child.pid);
        this.#exit = { code, signal };
        resolve(this.#exit);
      };
      // 'close' means that all output was read. It never fires if a grandchild holds the pipe, hence the timer.
      child.once('close', ended);
      child.once('exit', (code, signal) => setTimeout(ended, OUTPUT_GRACE_MS, code, signal).unref());
    });
    return new Promise((resolve, reject) => {
      child.once('spawn', () => {
        reapProcess(this.pid);
        resolve();
      });
      child.once('error', (cause) => {
        reject(new Error(`cannot start ${this.name}: ${cause.message}`, { cause }));
      });
    });
  }

  /**
   * Waits for anything truthy and returns it.
   *
   * @throws {UntilError} with the last output, when the time is over or the process has ended
   */
  async waitFor<T>(
    condition: () => T | Promise<T>,
    options: { readonly what: string; readonly timeoutMs?: number | undefined },
  ): Promise<Truthy<T>> {
    return until(condition, {
      ...options,
      detail: () => `last output of ${this.name}:\n${this.output.tail()}`,
      giveUp: () => (this.#exit === undefined ? undefined : `${this.name} ended with ${describeExit(this.#exit)}`),
    });
  }

  /** Waits for a matching line in this run's output. Lines that are already written count too. */
  async waitForLine(pattern: RegExp, { timeoutMs }: WaitForLine = {}): Promise<RegExpExecArray> {
    let match = matchLine(this.output.sinceMark, pattern);
    const unlisten = this.output.onLine((line) => (match ??= matchLine(line, pattern)));
    try {
      const what = `a line ${String(pattern)} of ${this.name}`;
      return await this.waitFor(() => match, { what, timeoutMs });
    } finally {
      unlisten();
    }
  }

  /** Sends SIGTERM, and SIGKILL if that does not help. Calling it twice is safe. */
  async stop(): Promise<Exit> {
    if (!this.running) return this.#exited;
    const timer = setTimeout(() => this.signal('SIGKILL'), this.options.stopTimeoutMs ?? 10_000);
    if (this.#stopped) this.resume();
    this.signal('SIGTERM');
    try {
      return await this.#exited;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(): Promise<Exit> {
    this.signal('SIGKILL');
    return this.#exited;
  }

  /** Sends SIGSTOP, so the process keeps its sockets and files but does nothing. */
  pause(): void {
    this.#stopped = true;
    this.signal('SIGSTOP');
    if (this.running) blockUntilStopped(this.pid);
  }

  resume(): void {
    this.#stopped = false;
    this.signal('SIGCONT');
  }

  /** Sends a signal, if it runs. */
  signal(signal: NodeJS.Signals): void {
    if (this.running) this.#child?.kill(signal);
  }

  /** Stops the process if it runs, and starts it with the same arguments and directory. */
  async restart(): Promise<this> {
    await this.stop();
    return this.start();
  }
}

/** Starts a process and waits until it is ready. */
export async function launch(options: LaunchOptions): Promise<LaunchedProcess> {
  return new LaunchedProcess(options).start();
}

/** Runs a command to its end and returns its output, standard error included. */
export async function runToEnd(
  options: LaunchOptions & { readonly timeoutMs?: number },
): Promise<{ readonly exit: Exit; readonly output: string }> {
  const launched = await launch(options);
  const timer = setTimeout(() => launched.signal('SIGKILL'), options.timeoutMs ?? 120_000);
  const exit = await launched.exited;
  clearTimeout(timer);
  return { exit, output: launched.output.text };
}

function matchLine(text: string, pattern: RegExp): RegExpExecArray | undefined {
  for (const line of text.split('\n')) {
    const match = new RegExp(pattern.source, pattern.flags.replace('g', '')).exec(line);
    if (match !== null) return match;
  }
  return undefined;
}

function describeExit({ code, signal }: Exit): string {
  return signal ?? `exit code ${String(code)}`;
}
