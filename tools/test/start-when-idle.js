import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

/** A file that has just started shows its load within this time. */
const WATCH_MS = 1500;
/** A further file starts when this share of the CPU was to spare. */
const SPARE_SHARE = 0.15;

/**
 * Some files compute all the time and others wait for minutes, so a fixed number of workers starves the servers under
 * test at one moment and idles at the next. With this reporter, half of Jest's workers always run, and the others take
 * a file only when there is CPU to spare. Jest waits for its reporters before it starts a file.
 */
export default class {
  #alwaysRunning;
  #running = 0;
  #queue = Promise.resolve();
  #wakeUp = () => undefined;

  constructor({ maxWorkers }) {
    this.#alwaysRunning = Math.ceil(maxWorkers / 2);
  }

  onTestFileStart() {
    this.#queue = this.#queue.then(() => this.#admit());
    return this.#queue;
  }

  onTestFileResult() {
    this.#running--;
    if (this.#running < this.#alwaysRunning) this.#wakeUp();
  }

  async #admit() {
    while (this.#running >= this.#alwaysRunning) {
      const before = cpuTimes();
      await Promise.race([sleep(WATCH_MS), new Promise((resolve) => (this.#wakeUp = resolve))]);
      const after = cpuTimes();
      if (after.spareMs - before.spareMs > SPARE_SHARE * (after.totalMs - before.totalMs)) break;
    }
    this.#running++;
  }
}

function cpuTimes() {
  let spareMs = 0;
  let totalMs = 0;
  for (const { times } of cpus()) {
    spareMs += times.idle;
    totalMs += times.idle + times.nice + times.user + times.sys + times.irq;
  }
  return { spareMs, totalMs };
}
