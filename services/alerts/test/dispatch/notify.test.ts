import { describe, expect, it } from '@jest/globals';
import type { Claim, NotificationReason, SendOutcome } from '@tandem/alertmanager';

import { T0 } from '../decisions/fixtures.ts';
import { alertsOf, flushed, HOUR, OLD_MESSAGE, type Stage, told } from './staged-flush.ts';

const ABANDONED: Claim = { owner: 'peer', id: 'peer-1', untilMs: T0 - 1000 };
const REFUSED: SendOutcome = { outcome: 'failed', reason: 'clientError', message: '400' };

describe('a receiver that updates its message, as Slack does,', () => {
  it.each<[string, Stage]>([
    ['the first incident', { alerts: 'A' }],
    ['an alert that fires again after all had resolved', { entry: told('a'), alerts: 'A' }],
    ['another alert after all had resolved', { entry: told('a'), alerts: 'B' }],
    ['an alert whose entry has just expired', { entry: told('A', 8 * HOUR), alerts: 'A' }],
    ['a partly resolved group whose entry has expired', { entry: told('AB', 9 * HOUR), alerts: 'Ab' }],
  ])('starts a new one for %s', async (_name, stage) => {
    const { requests, after } = await flushed(stage);
    expect(requests).toMatchObject([{ reason: 'first notification' }]);
    expect(requests[0]?.receiverData).toEqual(new Map());
    expect(after.entry?.receiverData).toEqual(new Map());
  });

  it.each<[string, Stage, NotificationReason]>([
    ['a further alert', { entry: told('A'), alerts: 'AB' }, 'new alerts added'],
    ['a reminder', { entry: told('A', 4 * HOUR + 1), alerts: 'A' }, 'repeat interval elapsed'],
    ['the end of one alert', { entry: told('AB'), alerts: 'Ab' }, 'some alerts resolved'],
    ['the end of the incident', { entry: told('A'), alerts: 'a' }, 'all alerts resolved'],
    ['an end after the entry has expired', { entry: told('A', 9 * HOUR), alerts: 'a' }, 'all alerts resolved'],
  ])('keeps the old one for %s', async (_name, stage, reason) => {
    const { requests, after } = await flushed(stage);
    expect(requests).toMatchObject([{ reason, alerts: alertsOf(stage.alerts) }]);
    expect(requests[0]?.receiverData).toEqual(OLD_MESSAGE);
    expect(after).toEqual({ entry: told(stage.alerts, 0) });
  });

  it('has its new message remembered', async () => {
    const receiverData = new Map([['threadTs', 'new']]);
    const answer: SendOutcome = { outcome: 'sent', answer: 'ok', receiverData };
    const { after } = await flushed({ entry: told('a'), alerts: 'A', answer });
    expect(after.entry?.receiverData).toEqual(receiverData);
  });
});

describe('a flush', () => {
  it.each<[string, Stage, string]>([
    ['no alert is left', { entry: told('A'), alerts: '' }, 'suppressed'],
    ['the receiver knows all', { entry: told('Ab'), alerts: 'Ab' }, 'skipped'],
    ['the receiver never saw the alert fire', { alerts: 'a' }, 'skipped'],
    ['a reminder falls due only after the tick', { entry: told('A', 4 * HOUR), alerts: 'A', waitMs: 5000 }, 'skipped'],
    ['a peer has notified during a long wait', { entry: told('A', -40_000), alerts: 'A', waitMs: 45_000 }, 'skipped'],
    ['the log is away and nothing has changed', { entry: told('A'), alerts: 'A', logFails: 'reads' }, 'skipped'],
    ['it is stopped while it waits', { alerts: 'A', waitMs: 5000, stopAfterMs: 500 }, 'stopped'],
    ['it is stopped while it reads', { alerts: 'A', readMs: 1000, stopAfterMs: 500 }, 'stopped'],
    ['it is stopped after its claim', { alerts: 'A', readMs: 1000, stopAfterMs: 1500 }, 'stopped'],
  ])('sends nothing and leaves no claim if %s', async (_name, stage, kind) => {
    const { outcome, requests, after } = await flushed(stage);
    expect(outcome.kind).toBe(kind);
    expect(requests).toEqual([]);
    expect(after).toEqual({ entry: stage.entry });
  });

  it.each<[string, Partial<Stage>, Record<string, unknown>, number]>([
    ['fails open if it cannot read the log', { logFails: 'reads' }, { kind: 'sent', failOpen: true }, 0],
    ['fails open if it cannot claim', { logFails: 'claims' }, { kind: 'sent', failOpen: true }, 0],
    ['sends when a claim expires', { claim: { ...ABANDONED, untilMs: T0 + 7000 } }, { failOpen: false }, 7000],
    [
      'yields to a longer claim',
      { claim: { ...ABANDONED, untilMs: T0 + HOUR } },
      { kind: 'held', owner: 'peer' },
      60_000,
    ],
    ['does not retry a refusal', { answer: REFUSED }, { kind: 'failed', reason: 'clientError', attempts: 1 }, 0],
    ['cuts an attempt off at the deadline', { answerMs: 61_000 }, { kind: 'failed', message: 'TimeoutError' }, 60_000],
    ['lets an attempt finish at a stop', { answerMs: 3000, stopAfterMs: 1000 }, { kind: 'sent' }, 3000],
    ['cuts it off after the grace period', { answerMs: 5000, stopAfterMs: 1000 }, { message: 'AbortError' }, 4000],
  ])('%s', async (_name, stage, expected, tookMs) => {
    const { outcome, details } = await flushed({ entry: told('A'), alerts: 'AB', ...stage });
    expect(outcome).toMatchObject(expected);
    expect(details).toMatchObject({ beganAtMs: T0, endedAtMs: T0 + tookMs, lastNotifiedMs: T0 - HOUR });
  });

  it.each<[string, string[]]>([
    ['aB', ['B']],
    ['a', []],
  ])('without send_resolved records %s and sends %j', async (alerts, sent) => {
    const { outcome, requests, after } = await flushed({ entry: told('A'), alerts, sendResolved: false });
    expect(outcome).toMatchObject({ kind: 'sent', attempts: sent.length });
    expect(requests.map((request) => request.alerts)).toEqual(sent.map(alertsOf));
    expect(after).toEqual({ entry: told(alerts, 0) });
  });

  it.each([
    ['just after one from a clock that is a little ahead', 5000, 5001],
    ['at its own time after one from a clock that is far ahead', HOUR, 0],
  ])('dates its entry %s', async (_name, aheadMs, laterMs) => {
    const { after } = await flushed({ entry: told('A', -aheadMs), alerts: 'AB' });
    expect(after.entry).toEqual(told('AB', -laterMs));
  });

  it.each<[string, Stage, Claim | undefined]>([
    ['releases its claim', { alerts: 'A' }, undefined],
    [
      'lets a claim that replaced an abandoned one expire at once',
      { alerts: 'a', claim: ABANDONED, waitMs: 5000 },
      { owner: 'own', id: 'own-1', untilMs: T0 + 5000 },
    ],
  ])('that fails records nothing, and %s', async (_name, stage, claim) => {
    expect((await flushed({ ...stage, answer: REFUSED })).after).toEqual({ claim });
  });
});
