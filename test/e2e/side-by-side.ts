import { beforeAll, describe, test } from '@jest/globals';

/** What happens to each of several lives. */
export interface Phase<T> {
  /** A sentence about what is to be. */
  readonly title: string;
  readonly play: (life: T) => Promise<void>;
}

/**
 * Lives that go through the same phases side by side, since they mostly wait for time to pass; a test for each phase of each.
 * None begins a phase before all are through the last one: so nobody starts processes while another one watches the clock.
 */
export function describePhases<T extends { readonly title: string }>(
  lives: readonly T[],
  phases: readonly Phase<T>[],
): void {
  describe.each(phases)('$title:', ({ play }) => {
    const outcomes = new Map<string, Promise<void>>();
    beforeAll(async () => {
      for (const life of lives) outcomes.set(life.title, play(life));
      await Promise.allSettled(outcomes.values());
    });

    // oxlint-disable-next-line jest/expect-expect -- what it waits for has them
    test.each(lives.map(({ title }) => title))('%s', (title) => outcomes.get(title));
  });
}
