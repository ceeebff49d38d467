interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

const BAR_WIDTH = 24;
const TERMINAL_INTERVAL_MS = 100;
const PIPE_INTERVAL_MS = 10_000;
const CLEAR_TO_END = '\u001b[K';

/** Redraws a bar on a terminal. Anywhere else it writes an occasional plain line. */
export class ProgressDisplay {
  readonly #output: Output;
  readonly #now: () => number;
  #shownAtMs = -Infinity;

  constructor(output: Output, now: () => number) {
    this.#output = output;
    this.#now = now;
  }

  update({ done, total }: { readonly done: number; readonly total: number }, detail: string): void {
    const { isTTY = false, columns = 0 } = this.#output;
    if (this.#now() - this.#shownAtMs < (isTTY ? TERMINAL_INTERVAL_MS : PIPE_INTERVAL_MS)) return;
    this.#shownAtMs = this.#now();
    const share = total === 0 ? 1 : done / total;
    const text = `${Math.floor(share * 100)}%, ${detail}`;
    const bar = `[${'#'.repeat(Math.floor(share * BAR_WIDTH)).padEnd(BAR_WIDTH, '-')}] ${text}`;
    // The cursor returns to the start, so that a log line overwrites the bar instead of following it.
    this.#output.write(isTTY ? `${bar.slice(0, (columns || 80) - 1)}${CLEAR_TO_END}\r` : `${text}\n`);
  }

  clear(): void {
    if (this.#output.isTTY === true) this.#output.write(`\r${CLEAR_TO_END}`);
  }
}
