const CSI = '\u001B[';
/** `q`, Ctrl-C and Ctrl-D. Raw mode turns the last two into input. */
const QUIT_KEYS = ['q', 'Q', '\u0003', '\u0004'];
const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

interface FullScreen {
  /** Draws now, and again whenever the terminal is resized. */
  readonly show: (lines: () => readonly string[]) => void;
  /** Aborts when the user quits. */
  readonly quit: AbortSignal;
}

/** Runs `work` on the alternate screen, and restores the terminal however it ends. */
export async function withFullScreen(work: (screen: FullScreen) => Promise<void>): Promise<void> {
  const { stdin, stdout } = process;
  const quitting = new AbortController();
  const quit = (): void => quitting.abort();
  const onInput = (input: Buffer): void => {
    if (QUIT_KEYS.some((key) => input.includes(key))) quit();
  };
  let current = (): readonly string[] => [];
  const draw = (): void =>
    void stdout.write(
      `${CSI}H${current()
        .map((line) => `${CSI}2K${line}`)
        .join('\r\n')}${CSI}J`,
    );
  for (const signal of STOP_SIGNALS) process.on(signal, quit);
  if (stdin.isTTY) stdin.setRawMode(true).on('data', onInput);
  // The alternate screen, without the cursor and without wrapping, which wide characters would cause.
  stdout.on('resize', draw).write(`${CSI}?1049h${CSI}?25l${CSI}?7l`);
  try {
    await work({
      quit: quitting.signal,
      show: (lines) => {
        current = lines;
        draw();
      },
    });
  } finally {
    stdout.off('resize', draw).write(`${CSI}?7h${CSI}?25h${CSI}?1049l`);
    if (stdin.isTTY) stdin.off('data', onInput).setRawMode(false).pause();
    for (const signal of STOP_SIGNALS) process.off(signal, quit);
  }
}
