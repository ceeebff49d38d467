import { anonymousMemoryOf, cpuOf, cpuSeconds } from '@tandem/system-tests/harness/measure/process-usage';
import type { LaunchedProcess } from '@tandem/testing';

/** This is the first pause of Kubernetes' back-off. */
const RESTART_AFTER_MS = 10_000;

export interface Usage {
  /** Of all its runs so far. */
  readonly cpuSeconds: number;
  /** The times that it has crashed or been killed so far. */
  readonly deaths: number;
  /** This is 0 while it does not run. */
  readonly memoryBytes: number;
}

/** Keeps a process running and under its memory limit, and adds up the CPU time of its runs. */
export class Supervisor {
  readonly #process: LaunchedProcess;
  readonly #limitBytes: number;
  readonly #report: (line: string) => void;
  readonly #cpuByPid = new Map<number, number>();
  /** This is undefined while it should be running. */
  #startAtMs: number | undefined;
  #deaths = 0;

  constructor(process: LaunchedProcess, limitBytes: number, report: (line: string) => void) {
    this.#process = process;
    this.#limitBytes = limitBytes;
    this.#report = report;
  }

  /** Sends SIGTERM. It starts again after the pause. */
  async stop(pauseMs = Infinity): Promise<void> {
    this.#startAtMs = Infinity;
    await this.#process.stop();
    this.#startAtMs = Date.now() + pauseMs;
  }

  /** The process is only killed and started in this call, so make it several times a second. */
  async check(): Promise<Usage> {
    const memoryBytes = this.#process.running ? await this.#read().catch(() => 0) : 0;
    if (memoryBytes > this.#limitBytes) await this.#process.kill();
    if (!this.#process.running) this.#revive();
    const total = [...this.#cpuByPid.values()].reduce((sum, seconds) => sum + seconds, 0);
    return { cpuSeconds: total, deaths: this.#deaths, memoryBytes };
  }

  /** The files of a process that is just ending are gone, or name no memory. */
  async #read(): Promise<number> {
    const { pid } = this.#process;
    this.#cpuByPid.set(pid, cpuSeconds(await cpuOf(pid)));
    return (await anonymousMemoryOf(pid)) || 0;
  }

  #revive(): void {
    const { name, exit, output } = this.#process;
    if (this.#startAtMs === undefined) {
      this.#deaths++;
      this.#startAtMs = Date.now() + RESTART_AFTER_MS;
      this.#report(exit?.signal === 'SIGKILL' ? `${name} was killed` : `${name} has crashed:\n${output.tail()}`);
    } else if (Date.now() >= this.#startAtMs) {
      this.#startAtMs = undefined;
      // A start that fails leaves no process, which a later check counts as a death.
      this.#process.start().catch(() => undefined);
    }
  }
}
