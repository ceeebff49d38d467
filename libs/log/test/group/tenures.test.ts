import { describe, expect, test } from '@jest/globals';
import { whenAborted } from '@tandem/runtime/time';
import { until } from '@tandem/testing';

import type { StampedClaim } from '../../src/group/kept-claim.ts';
import { Tenures } from '../../src/group/tenures.ts';
import { LogError, type LogErrorReason } from '../../src/log-error.ts';
import type { Claim } from '../../src/log.ts';
import { record } from '../contract/support.ts';

const SOURCE = { topic: 'in', partition: 0 };
const OUTPUTS = [record('out', 0, 'once')];

interface Fault {
  readonly reason: LogErrorReason;
  /** Whether the commit has taken effect, and only its answer was lost. */
  readonly hasHappened?: boolean;
}

/** A member with one partition, whose driver's claims the test hands out. */
class Member {
  /** The claim of each handler that was started. */
  readonly handled: Claim[] = [];
  readonly tenures = new Tenures({
    group: 'group',
    topics: [SOURCE.topic],
    keepsState: true,
    onClaim: (claim) => {
      this.handled.push(claim);
      return whenAborted(claim.signal);
    },
  });
  stored: Pick<StampedClaim, 'position' | 'stamp'> = { position: 0, stamp: undefined };
  written = 0;

  /** Gives it a claim, whose second commit has a fault. Resolves when that claim has ended. */
  claim(fault?: Fault): Promise<void> {
    const ending = new AbortController();
    let commits = 0;
    const commit: StampedClaim['commit'] = (position, outputs = [], _progress, stamp) => {
      const own = ++commits === 2 ? fault : undefined;
      if (own === undefined || own.hasHappened === true) {
        this.stored = { position, stamp };
        this.written += outputs.length;
      }
      if (own === undefined) return Promise.resolve();
      ending.abort();
      return Promise.reject(new LogError(own.reason, 'cannot commit'));
    };
    this.tenures.follow({ assigned: [SOURCE], upcoming: [] });
    return this.tenures.hold({ ...SOURCE, ...this.stored, signal: ending.signal, commit });
  }

  /** Commits offset 1, and then offset 2 with an output and a fault. */
  async interrupt(fault: Fault): Promise<{ readonly outcome: Promise<string> }> {
    const held = this.claim(fault);
    const claim = await until(() => this.handled[0], { what: 'the handler' });
    await claim.commit(1);
    const outcome = claim.commit(2, OUTPUTS).then(
      () => 'committed',
      (error: unknown) => (error instanceof LogError ? error.reason : 'another error'),
    );
    await held;
    return { outcome };
  }
}

describe('a handler that keeps its state', () => {
  test.each<[string, Fault]>([
    ['did not reach the log', { reason: 'unavailable' }],
    ['was not answered', { reason: 'unavailable', hasHappened: true }],
    ['was fenced by a member that then committed nothing', { reason: 'fenced' }],
  ])('goes on, and writes once, after a commit that %s', async (_, fault) => {
    const member = new Member();
    const { outcome } = await member.interrupt(fault);
    void member.claim();
    expect(await outcome).toBe('committed');
    expect([member.written, member.stored.position, member.handled.length]).toEqual([1, 2, 1]);
    await member.tenures.end();
  });

  test.each<[string, (stamp: number | undefined) => Member['stored']]>([
    ['another member has committed the old offset', () => ({ position: 1, stamp: 7 })],
    ['another member has committed the new offset', () => ({ position: 2, stamp: 7 })],
    ['a member that keeps no state has committed', () => ({ position: 1, stamp: undefined })],
    ['a tool has moved the offset', (stamp) => ({ position: 0, stamp })],
  ])('is replaced, and writes nothing more, if %s', async (_, change) => {
    const member = new Member();
    const { outcome } = await member.interrupt({ reason: 'unavailable' });
    member.stored = change(member.stored.stamp);
    void member.claim();
    expect(await outcome).toBe('fenced');
    const next = await until(() => member.handled[1], { what: 'a new handler' });
    expect([member.written, next.position]).toEqual([0, member.stored.position]);
    await member.tenures.end();
  });

  test.each([
    ['is not its own any more', []],
    ['has another owner for now', [SOURCE]],
  ])('ends when the partition %s', async (_, upcoming) => {
    const member = new Member();
    const { outcome } = await member.interrupt({ reason: 'unavailable' });
    member.tenures.follow({ assigned: [], upcoming });
    expect([await outcome, member.handled[0]?.signal.aborted]).toEqual(['fenced', true]);
  });

  test('ends with a commit that no repeat could help', async () => {
    const member = new Member();
    const { outcome } = await member.interrupt({ reason: 'too-large' });
    expect([await outcome, member.handled[0]?.signal.aborted]).toEqual(['too-large', true]);
  });
});
