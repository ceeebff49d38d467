import { beforeAll, describe, test } from '@jest/globals';

interface Phase<T> {
  readonly title: string;
  readonly play: (run: T) => Promise<void>;
}

/**
 * Runs several scenarios through the same phases concurrently, since they mostly wait, with one test per phase and
 * scenario. Phases run in lockstep, so that no scenario starts processes while another measures time.
 */
export function describePhases<T extends { readonly title: string }>(
  runs: readonly T[],
  phases: readonly Phase<T>[],
): void {
  describe.each(phases)('$title:', ({ play }) => {
    const outcomes = new Map<string, Promise<void>>();
    beforeAll(async () => {
      for (const run of runs) outcomes.set(run.title, play(run));
      await Promise.allSettled(outcomes.values());
    });

    // oxlint-disable-next-line jest/expect-expect -- what it waits for has them
    test.each(runs.map(({ title }) => title))('%s', (title) => outcomes.get(title));
  });
}
