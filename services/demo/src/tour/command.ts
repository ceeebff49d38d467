import { describeError } from '@tandem/runtime/errors';

import { buildStage, type DemoHost } from './stage.ts';
import { type Pace, Tour } from './tour.ts';
import { checkResults } from './verdict.ts';

const WATCHED: Pace = { failoverTimeoutMs: 6000, lookMs: 7000, restMs: 30_000 };
const UNWATCHED: Pace = { failoverTimeoutMs: 3000, lookMs: 0, restMs: 5000 };

/** Runs `tandem demo`. Returns 1 if a check failed, and 130 if it was interrupted before the end of the tour. */
export async function demo({ keep = false }: { readonly keep?: boolean }, host: DemoHost): Promise<number> {
  const interrupted = new AbortController();
  const { signal } = interrupted;
  const interrupt = (): void => {
    interrupted.abort();
  };
  // Under npm, Ctrl-C arrives twice.
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt);
  const [pace, usual] = process.stdout.isTTY ? [WATCHED, 'about a minute'] : [UNWATCHED, 'about 10 s'];
  console.log(`Tandem demo: two replicas in, one copy out (${keep ? 'until Ctrl-C' : usual}).\n`);
  const stage = await buildStage(host, pace.failoverTimeoutMs, (error) => {
    console.log(`  ! ${describeError(error)}`);
  });
  try {
    console.log(`Open the console: ${stage.pipeline.url}/`);
    console.log(keep ? '' : '("tandem demo --keep" leaves it running.)\n');
    const tour = new Tour(stage, pace);
    await tour.run(signal);
    if (keep) await tour.keep(signal);
    await tour.finish(keep ? undefined : signal);
    const { ok, lines } = await checkResults(stage, tour.failovers);
    const results = lines.map((line) => `  ${line}`.trimEnd()).join('\n');
    console.log(`\nResults, in samples:\n\n${results}\n\n${ok ? 'All checks passed.' : 'Some checks failed.'}`);
    return ok ? 0 : 1;
  } catch (error) {
    if (!(error instanceof Error && error.name === 'AbortError')) throw error;
    console.log('interrupted');
    return 130;
  } finally {
    await stage.close();
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
}
