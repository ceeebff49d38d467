import { describe, expect, it } from '@jest/globals';
import type { NotificationDecision } from '@tandem/records';

import { summarizeDecision } from '../../src/decisions/format-decision.ts';
import { decisionOf, T0 } from './fixtures.ts';

const ALERTS = [{ n: '1' }, { n: '2' }, { n: '3' }];

function suppressedOf(over: Partial<NotificationDecision>): NotificationDecision {
  const [first, second, third] = decisionOf({}, ALERTS).alerts;
  if (first === undefined || second === undefined || third === undefined) throw new Error('three alerts');
  const alerts = [
    { ...first, inhibitedBy: 'ff', inhibitRule: 'sites' },
    { ...second, silencedBy: ['s1', 's2'] },
    { ...third, silencedBy: ['s1', 's2'] },
  ];
  const ended = { outcome: 'suppressed', reason: 'inhibited and silenced', attempts: 0, suppressed: 3 };
  return decisionOf({ ...ended, alerts, firing: 3, ...over });
}

describe('the summary of a decision', () => {
  it.each<readonly [string, NotificationDecision, string]>([
    [
      'what was sent, after how many attempts and what wait',
      decisionOf({ attempts: 2, resolved: 1, position: 2, waitedMs: 10_000 }, ALERTS),
      'sent 3 firing and 1 resolved: first notification (2 attempts, 200 OK); waited 10s at position 2',
    ],
    [
      'that it failed open',
      decisionOf({ failOpen: true }, ALERTS),
      'sent 3 firing: first notification (1 attempt, 200 OK); the log was unavailable, so other instances may have sent it too',
    ],
    [
      'that nothing needed to be sent',
      decisionOf({ attempts: 0, reason: 'all alerts resolved' }),
      'counts as sent: all alerts resolved, and send_resolved is off',
    ],
    [
      'each cause of suppression once',
      suppressedOf({}),
      'not sent: inhibited and silenced; 3 alerts suppressed: 1 inhibited by alert ff (rule sites), 2 silenced by s1, s2',
    ],
    [
      'which time interval muted the group',
      suppressedOf({ alerts: [], reason: 'muted', mutedBy: ['nights'], suppressed: 3 }),
      'not sent: muted; 3 alerts suppressed: muted by nights',
    ],
    [
      'which active time interval was missed',
      suppressedOf({ alerts: [], reason: 'not active', mutedBy: ['office hours'], alertsCut: 2 }),
      'not sent: not active; 3 alerts suppressed: outside of office hours (2 alerts are not listed)',
    ],
    [
      'that some alerts were suppressed and others sent',
      suppressedOf({ outcome: 'sent', reason: 'new alerts added', attempts: 1, firing: 4 }),
      'sent the rest of 4 firing: new alerts added (1 attempt, 200 OK); 3 alerts suppressed: 1 inhibited by alert ff (rule sites), 2 silenced by s1, s2',
    ],
    [
      'why sending failed and when it is retried',
      decisionOf({ outcome: 'failed', reason: 'serverError', detail: '503', attempts: 7 }),
      'failed to send: serverError after 7 attempts: 503; the next tick, 2026-03-01T03:17:00.000Z, tries again',
    ],
    [
      'who had the claim',
      decisionOf({ outcome: 'held', reason: 'claimed by another instance', claimHolder: 'b' }),
      'not sent by this instance: b held the claim until the deadline; the next tick, 2026-03-01T03:17:00.000Z, tries again',
    ],
    [
      'that the instance stopped',
      decisionOf({ outcome: 'stopped', reason: 'the instance stopped' }),
      'not sent: the instance stopped before it began to send',
    ],
    [
      'that there is nothing to send',
      decisionOf({ outcome: 'skipped', reason: 'nothing firing' }),
      'not sent: nothing is firing, and nothing was sent before',
    ],
    [
      'that the resolved notification was already sent',
      decisionOf({ outcome: 'skipped', reason: 'already resolved', lastToldAtMs: T0 }),
      'not sent: the resolved notification was already sent at 2026-03-01T03:12:00.000Z',
    ],
    [
      'that the receiver has no integrations',
      decisionOf({ outcome: 'skipped', reason: 'no integrations' }),
      'not sent: the receiver has no integrations',
    ],
    [
      'how often the previous decision was repeated',
      decisionOf({ outcome: 'skipped', reason: 'no integrations', repeats: 3, lastRepeatMs: T0 }),
      'not sent: the receiver has no integrations; the previous decision was repeated 3 times, until 2026-03-01T03:12:00.000Z',
    ],
    ['an unknown outcome verbatim', decisionOf({ outcome: 'postponed', reason: 'by moon' }), 'postponed: by moon'],
  ])('says %s', (_, decision, words) => {
    expect(summarizeDecision(decision)).toBe(words);
  });
});
