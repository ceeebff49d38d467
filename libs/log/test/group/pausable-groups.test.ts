import { expect, test } from '@jest/globals';

import { PausableGroups } from '../../src/group/pausable-groups.ts';
import type { JoinRequest, Membership } from '../../src/log.ts';

const PARTITION = { topic: 't', partition: 0 };

function setUp(isPaused = false) {
  const events: string[] = [];
  const log = { isDown: false };
  const join = (): Promise<Membership> => {
    if (log.isDown) return Promise.reject(new Error('down'));
    events.push('join');
    return Promise.resolve({ assignment: () => [PARTITION], leave: () => Promise.resolve(void events.push('leave')) });
  };
  const request: JoinRequest = {
    group: 'g',
    topics: ['t'],
    onClaim: () => Promise.resolve(),
    beforeRebalance: () => Promise.resolve(void events.push('commit')),
  };
  return { groups: new PausableGroups({ join }, isPaused), request, events, log };
}

test('a member commits its work before a pause, holds nothing during it, and is back after it', async () => {
  const { groups, request, events } = setUp();
  const member = await groups.join(request);
  await groups.setPaused(true);
  expect(member.assignment()).toEqual([]);
  await groups.setPaused(false);
  expect(member.assignment()).toEqual([PARTITION]);
  await member.leave();
  expect(events).toEqual(['join', 'commit', 'leave', 'join', 'leave']);
});

test('a member that comes and goes during a pause never joins', async () => {
  const { groups, request, events } = setUp(true);
  await (await groups.join(request)).leave();
  await groups.setPaused(false);
  expect(events).toEqual([]);
});

test('a member that leaves while the pause ends stays away', async () => {
  const { groups, request } = setUp(true);
  const member = await groups.join(request);
  await Promise.all([groups.setPaused(false), member.leave()]);
  expect(member.assignment()).toEqual([]);
});

test('a return that failed can be repeated, whereas a first join that failed is forgotten', async () => {
  const { groups, request, events, log } = setUp(true);
  await groups.join(request);
  log.isDown = true;
  await expect(groups.setPaused(false)).rejects.toThrow('down');
  await expect(groups.join(request)).rejects.toThrow('down');
  log.isDown = false;
  await groups.setPaused(false);
  expect(events).toEqual(['join']);
});
