import { EXIT_CODES, type App, type HostProcess, type ProcessEvent } from '@tandem/runtime/lifecycle';

type Listener = (...details: readonly unknown[]) => void;

/** A process that runs one app after the other: one that is ended to begin anew does not end the process, unless that was asked for. */
export class RunsAnew implements HostProcess {
  readonly #host: HostProcess;
  readonly #listeners = new Map<Listener, Listener>();
  #isAnew = false;
  #isToldToEnd = false;

  constructor(host: HostProcess) {
    this.#host = host;
  }

  /** Stops an app, and lets the next one begin. */
  endOne(app: Pick<App, 'stop'>): void {
    this.#isAnew = true;
    void app.stop();
  }

  /** Whether another app is to be run now. */
  again(): boolean {
    const isAnew = this.#isAnew && !this.#isToldToEnd;
    this.#isAnew = false;
    return isAnew;
  }

  on(event: ProcessEvent, listener: Listener): void {
    const heard: Listener = (...details) => {
      if (event === 'SIGTERM' || event === 'SIGINT') this.#isToldToEnd = true;
      listener(...details);
    };
    this.#listeners.set(listener, heard);
    this.#host.on(event, heard);
  }

  off(event: ProcessEvent, listener: Listener): void {
    this.#host.off(event, this.#listeners.get(listener) ?? listener);
    this.#listeners.delete(listener);
  }

  exit(code: number): void {
    const isStopped = code === EXIT_CODES.clean || code === EXIT_CODES.incomplete;
    if (!(isStopped && this.#isAnew && !this.#isToldToEnd)) this.#host.exit(code);
  }
}
