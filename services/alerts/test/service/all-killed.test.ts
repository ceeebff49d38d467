// Both instances are killed just after a page, while the log is away. The alert ends before or soon after they return.
import { describe, expect, test } from '@jest/globals';
import { Random, testRuns, testSeed } from '@tandem/testing';

import { MemoryDisk, routesWith, story } from './bad-day.ts';
import { type Process, SENT, SimulatedCluster } from './simulated-cluster.ts';

const TOPICS = ['alerts', 'silences', 'nflog', 'members'];
const EVALUATION_MS = 1000;
const RESEND_MS = 4000;
/** In these worlds the alert ends so late that its resolution looks like a repetition that has expired in a queue. */
const LATE_ENDS = [10, 16];
/** With this seed, the restarted instance claims a notification, and the alert expires before that instance sends it. */
const EXPIRES_WHEN_CLAIMED = 59_102_412_014;
/**
 * With these seeds, the sender dies before it records its page, so the log has only its claim. A restarted instance
 * then flushes the group before it can read that claim.
 */
const CLAIM_READ_LAST = [1011, 1119, 1127];
const SEEDS = [
  ...CLAIM_READ_LAST,
  ...LATE_ENDS,
  EXPIRES_WHEN_CLAIMED,
  ...Array.from({ length: testRuns(3) }, (_, run) => 1000 * testSeed() + run),
];

interface Cause {
  endsAtMs: number;
}

/** Posts an alert as a ruler does: again and again, at once when it ends, and then its resolution again and again. */
function startRuler(world: SimulatedCluster, alertname: string, cause: Cause, to: () => readonly Process[]): void {
  const { time } = world;
  const startsAtMs = time.nowMs;
  let endedAtMs: number | undefined;
  let sentAtMs = -Infinity;
  const evaluate = (): void => {
    const hasJustEnded = endedAtMs === undefined && time.nowMs >= cause.endsAtMs;
    if (hasJustEnded) endedAtMs = time.nowMs;
    if (hasJustEnded || time.nowMs - sentAtMs >= RESEND_MS) {
      sentAtMs = time.nowMs;
      const endsAtMs = endedAtMs ?? time.nowMs + 4 * RESEND_MS;
      for (const instance of to()) void instance.post({ labels: { alertname }, startsAtMs, endsAtMs });
    }
    time.after(EVALUATION_MS, evaluate);
  };
  evaluate();
}

/** Returns the receiver's notifications. Each instance can reach each topic again after a random wait of up to `spreadMs`. */
async function storyOf(seed: number, spreadMs: number): Promise<readonly string[]> {
  const random = new Random(seed);
  const world = new SimulatedCluster({
    config: routesWith('3s'),
    partitions: 1,
    receiver: () => ({ afterMs: 1000, outcome: SENT }),
  });
  const machines = ['a', 'b'].map((name) => {
    const away = new Set<string>();
    return { name, away, disk: new MemoryDisk(), reachable: (topic: string) => !away.has(topic) };
  });
  const startBoth = (): Process[] =>
    machines.map((machine) => world.start({ ...machine, latencyMs: random.pick([2, 50, 300, 700, 1500]) }));
  let running = startBoth();
  await world.run(15_000);

  const causes = { Steady: { endsAtMs: Infinity }, Passing: { endsAtMs: Infinity } };
  for (const [index, name] of (['Steady', 'Steady', 'Passing', 'Passing'] as const).entries()) {
    const afterMs = index === 0 ? 0 : random.between(0, 900);
    world.time.after(afterMs, () => startRuler(world, name, causes[name], () => running));
  }
  while (!['Steady fires', 'Passing fires'].every((page) => story(world).includes(page))) await world.run(5);

  await world.run(random.between(0, 900));
  for (const { away } of machines) for (const topic of TOPICS) away.add(topic);
  causes.Passing.endsAtMs = world.time.nowMs + random.between(0, 4000);
  for (const instance of running.splice(0)) instance.kill();
  await world.run(random.between(200, 20_000));
  const withoutLogMs = random.between(0, 14_000);
  running = startBoth();
  await world.run(withoutLogMs);
  for (const { away } of machines) {
    for (const topic of TOPICS) world.time.after(random.between(0, spreadMs), () => void away.delete(topic));
  }
  await world.run(spreadMs + 50_000);
  return story(world);
}

describe.each([
  ['at once', 0],
  ['one topic after another', 10_000],
])('the log returns %s', (_how, spreadMs) => {
  test.each(SEEDS)('the receiver learns of the end, and of no other (seed %i)', async (seed) => {
    const told = await storyOf(seed, spreadMs);
    expect(told).toContain('Passing ends');
    expect(told).not.toContain('Steady ends');
  });
});
