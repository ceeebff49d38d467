import type { ReplicaBalance, Seam } from './balance.ts';
import type { Replica } from './replica.ts';
import { buildStage, type Stage, TIMING } from './stage.ts';

/** Runs `tandem demo`. Returns 1 if a check failed and 130 if it was interrupted. */
export async function demo(): Promise<number> {
  const interrupted = new AbortController();
  const interrupt = (): void => {
    interrupted.abort();
  };
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  console.log('Tandem demo: two replicas in, one copy out (about 30 s).\n');
  try {
    const { ok, lines } = await runDemo(console.log, interrupted.signal);
    console.log(`\nResults:\n\n${lines.join('\n')}\n\n${ok ? 'All checks passed.' : 'Some checks failed.'}`);
    return ok ? 0 : 1;
  } catch (error) {
    if (!interrupted.signal.aborted) throw error;
    console.log('interrupted');
    return 130;
  }
}

interface DemoResult {
  /** Whether all checks passed. */
  readonly ok: boolean;
  readonly lines: readonly string[];
}

type Print = (line: string) => void;

/** Runs a pair of replicas, kills and restarts the elected one, and accounts for every sample. */
async function runDemo(print: Print, signal: AbortSignal): Promise<DemoResult> {
  const stage = await buildStage((error) => {
    print(`  ! ${error instanceof Error ? error.message : String(error)}`);
  });
  try {
    return await new Demo(stage, print, signal).run();
  } finally {
    await stage.close();
  }
}

class Demo {
  readonly #stage: Stage;
  readonly #print: Print;
  readonly #signal: AbortSignal;
  readonly #startedAtMs = Date.now();

  constructor(stage: Stage, print: Print, signal: AbortSignal) {
    this.#stage = stage;
    this.#print = print;
    this.#signal = signal;
  }

  async run(): Promise<DemoResult> {
    const { pipeline, sink } = this.#stage;
    const [a, b] = this.#stage.replicas;
    this.#report(`pipeline (ingest, dedup, forward) on an embedded log at ${pipeline.server.url}`);
    this.#report(`checking sink at ${sink.server.url}`);
    a.start();
    await this.#pause(TIMING.intervalMs / 2);
    b.start();
    this.#report(`replicas "a" and "b" scrape ${pipeline.server.url}/metrics every second and both write to Tandem`);
    await this.#watch(TIMING.stopElectedAfterMs);
    const first = await this.#elected();
    const [elected, standby] = first === b.name ? [b, a] : [a, b];
    await elected.kill();
    this.#report(`replica "${elected.name}" is elected: killed it`);
    await this.#watch(TIMING.restartAfterMs);
    const second = await this.#elected();
    this.#report(`replica "${second ?? 'none'}" is elected now; starting "${elected.name}" again`);
    elected.start();
    await this.#watch(TIMING.endAfterMs);
    const third = await this.#elected();
    await Promise.all([a.kill(), b.kill()]);
    await this.#settle();
    return this.#checkResults({ elected, standby, second, third });
  }

  async #elected(): Promise<string | undefined> {
    return electedReplica(this.#stage.pipeline.server.url);
  }

  /** Prints the progress every two seconds. */
  async #watch(forMs: number): Promise<void> {
    for (let elapsedMs = 0; elapsedMs < forMs && !this.#signal.aborted; elapsedMs += 2000) {
      await this.#pause(2000);
      const { samples, series, twice } = this.#stage.sink.report();
      this.#report(
        `elected: ${(await this.#elected()) ?? '-'}   at the sink: ${samples} samples of ${series} series, ${twice} twice`,
      );
    }
  }

  /** Waits until nothing has arrived for a while. */
  async #settle(): Promise<void> {
    const until = Date.now() + TIMING.settleMs;
    while (Date.now() < until && Date.now() - this.#stage.lastArrivalMs() < 1500) await this.#pause(100);
  }

  #checkResults(run: {
    readonly elected: Replica;
    readonly standby: Replica;
    readonly second: string | undefined;
    readonly third: string | undefined;
  }): DemoResult {
    const report = this.#stage.sink.report();
    const balances = this.#stage.replicas.map((replica) => this.#stage.balance.of(replica.name));
    const seam = this.#stage.balance.seam(run.elected.name, run.standby.name, TIMING.failoverTimeoutMs);
    const checks: readonly (readonly [string, boolean])[] = [
      ['one replica was elected, the other took over', run.second === run.standby.name],
      ['the replica that came back remained a standby', run.third === run.standby.name],
      ['no sample arrived twice or out of order', report.twice === 0 && report.late === 0],
      ['no acknowledged sample of the elected replica was lost', balances.every(({ lost }) => lost === 0)],
      ['no series carries the replica label', report.seriesWithReplicaLabel === 0],
      ['no scrape is missing at the failover', seam.spacingMs > 0 && seam.spacingMs <= TIMING.widestSeamMs],
      ['samples of both replicas arrived', balances.every(({ delivered }) => delivered > 0)],
    ];
    return {
      ok: checks.every(([, ok]) => ok),
      lines: [...table(balances, report), '', ...verdicts(checks), '', ...seamLines(seam)],
    };
  }

  #report(line: string): void {
    this.#print(`${((Date.now() - this.#startedAtMs) / 1000).toFixed(1).padStart(5)}s  ${line}`);
  }

  async #pause(ms: number): Promise<void> {
    this.#signal.throwIfAborted();
    await new Promise((resolve) => setTimeout(resolve, ms));
    this.#signal.throwIfAborted();
  }
}

function table(
  balances: readonly ReplicaBalance[],
  report: { readonly twice: number; readonly late: number },
): string[] {
  const rows = balances.map(({ replica, acknowledged, delivered, lost }) =>
    [replica, acknowledged, delivered, lost].map((cell) => String(cell).padStart(14)).join(''),
  );
  return [
    ['replica', 'acknowledged', 'delivered', 'lost'].map((cell) => cell.padStart(14)).join(''),
    ...rows,
    `  twice: ${report.twice}, out of order: ${report.late}`,
  ];
}

function verdicts(checks: readonly (readonly [string, boolean])[]): string[] {
  return checks.map(([description, ok]) => `  ${ok ? 'yes' : 'NO '}  ${description}`);
}

function seamLines({ spacingMs, readAgain }: Seam): string[] {
  return [
    `  Scrapes are ${TIMING.intervalMs / 1000} s apart. At the failover the samples of a series are up to ${(spacingMs / 1000).toFixed(1)} s apart:`,
    `  ${readAgain} scrapes that the standby had sent before it was elected were read again from the log.`,
  ];
}

async function electedReplica(url: string): Promise<string | undefined> {
  const response = await fetch(`${url}/api/v1/ha/clusters`);
  const { clusters } = (await response.json()) as {
    readonly clusters: readonly { readonly elected?: { readonly replica: string } }[];
  };
  return clusters[0]?.elected?.replica;
}
