import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { CommandExit } from '@tandem/admin/command-exit';
import { argumentsOf, type Flags, printed } from '@tandem/admin/test/printed';
import { pointInTime } from '@tandem/admin/text/point-in-time';
import { createMatcher, fingerprint, type Matcher } from '@tandem/alertmanager';
import { topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { alertRecord, alertsKey, type NotificationDecision, notificationDecisionRecord } from '@tandem/records';
import { until } from '@tandem/testing';

import { filterOf } from '../../src/admin/commands/nflog/filter.ts';
import { searchDecisions as searchAnswer } from '../../src/admin/commands/nflog/search.ts';
import { tailDecisions } from '../../src/admin/commands/nflog/tail.ts';
import { whyJson, whyText } from '../../src/admin/commands/nflog/why.ts';
import { FILTER, SEARCH } from '../../src/admin/commands/parameters.ts';
import { findWhy, type WhyQuery } from '../../src/admin/nflog/why-evidence.ts';
import { SENT, T } from './sent-decision.ts';

const searchDecisions = printed(searchAnswer);
const parseFilterFlags = (flags: Flags & { cluster?: string }, nowMs: number): ReturnType<typeof filterOf> =>
  filterOf(argumentsOf(FILTER, flags, nowMs));

const MINUTE = 60_000;
const PARTITIONS = 3;
const TOPIC = 'notifications';

function matcher(name: string, value: string): Matcher {
  const created = createMatcher('=', name, value);
  if (!created.ok) throw new Error(created.error);
  return created.value;
}

/** A decision some minutes after 03:12, at the tick of that minute. */
function at(minutes: number, over: Partial<NotificationDecision> = {}): NotificationDecision {
  const timeMs = T + minutes * MINUTE;
  return { ...SENT, tickMs: timeMs, beganAtMs: timeMs, decidedAtMs: timeMs, ...over };
}

const unchanged = (lastToldAtMs: number): Partial<NotificationDecision> => ({
  outcome: 'skipped',
  reason: 'unchanged',
  attempts: 0,
  claimHolder: null,
  lastToldAtMs,
});

describe('tandem nflog', () => {
  let log: MemoryLog;
  let nowMs = T;
  let sequence = 0;

  beforeEach(async () => {
    nowMs = T - 240 * MINUTE;
    log = new MemoryLog(new MemoryLogStorage(() => nowMs));
    await log.createTopics(topicSettings({ prefix: '', partitions: PARTITIONS }));
  });
  afterEach(() => log.close());

  async function append(...decisions: readonly NotificationDecision[]): Promise<void> {
    for (const decision of decisions) {
      nowMs = Math.max(nowMs, decision.decidedAtMs);
      sequence += 1;
      const record = notificationDecisionRecord.encode({ ...decision, sequence });
      await log.append([{ topic: TOPIC, partition: sequence % PARTITIONS, key: null, ...record }]);
    }
  }

  async function alert(labels: Readonly<Record<string, string>>, startsAtMs: number, endsAtMs: number): Promise<void> {
    const times = { startsAtMs, endsAtMs, updatedAtMs: startsAtMs, timeout: false };
    const value = { labels, annotations: {}, ...times, generatorUrl: '', receivedBy: 'b' };
    const key = alertsKey('main', fingerprint(new Map(Object.entries(labels))));
    await log.append([{ topic: 'alerts', partition: 0, key, ...alertRecord.encode(value) }]);
  }

  const query = (over: Partial<WhyQuery> = {}): WhyQuery => ({
    matchers: [matcher('alertname', 'Down')],
    timeMs: T,
    windowMs: 30 * MINUTE,
    cluster: undefined,
    ...over,
  });
  const why = async (over: Partial<WhyQuery> = {}): Promise<string> =>
    whyText(await findWhy(log, { notifications: TOPIC, alerts: 'alerts' }, query(over)), query(over));

  describe('search', () => {
    const search = (flags: Parameters<typeof parseFilterFlags>[0], limit = 100): ReturnType<typeof searchDecisions> =>
      searchDecisions(log, TOPIC, { filter: parseFilterFlags(flags, T), cluster: flags.cluster, limit, json: false });

    it('lists the newest matching decisions, oldest first', async () => {
      await append(at(-20), at(-10, { receiver: 'other' }), at(-5, unchanged(T - 20 * MINUTE)), at(-30));
      const { text, notes } = await search({ receiver: 'te.*' }, 2);
      expect(text.split('\n').map((line) => line.slice(0, 33).trim())).toEqual([
        'TIME                      OUTCOME',
        '2026-03-01T02:52:00.000Z  sent',
        '2026-03-01T03:07:00.000Z  skipped',
      ]);
      expect(text).toContain('the same notification was sent at 2026-03-01T02:52:00.000Z');
      expect(notes).toEqual(['the newest 2 of 3 decisions: raise --limit to see more']);
    });

    it('prints JSON, and notes an empty result', async () => {
      await append(at(-20));
      const filter = parseFilterFlags({ filter: ['job="node"'], since: '1h' }, T);
      const { text } = await searchDecisions(log, TOPIC, { filter, cluster: 'main', limit: 1, json: true });
      expect(JSON.parse(text)).toMatchObject([{ time: '2026-03-01T02:52:00.000Z', outcome: 'sent', instance: 'a' }]);
      expect(await search({ since: '5m' })).toEqual({ text: '', notes: ['no decisions'] });
      expect(await search({ cluster: 'other' })).toEqual({ text: '', notes: ['no decisions'] });
    });

    it('skips duplicates and reports unreadable records', async () => {
      const record = notificationDecisionRecord.encode({ ...at(-1), writer: 'w' });
      const broken = { ...record, value: new Uint8Array(3) };
      for (const one of [record, record, broken]) {
        await log.append([{ topic: TOPIC, partition: 0, key: null, ...one }]);
      }
      const { text, notes } = await search({});
      expect(text.split('\n')).toHaveLength(2);
      expect(notes).toEqual([expect.stringContaining('1 record of notifications cannot be read')]);
    });
  });

  it('tail shows the latest decisions and then each new one once', async () => {
    await append(at(-3), at(-2), at(-1));
    const ended = new AbortController();
    const lines: string[] = [];
    const tail = tailDecisions(log, TOPIC, {
      filter: {},
      cluster: undefined,
      json: false,
      limit: 2,
      signal: ended.signal,
      write: (line) => void lines.push(line),
    });
    const times = (): readonly string[] => lines.map((line) => line.slice(11, 16));
    await until(() => lines.length >= 2, { what: 'the newest two' });
    await append(at(0), at(1, { outcome: 'failed', reason: 'serverError', detail: '503' }));
    await until(() => lines.length >= 4, { what: 'two more' });
    ended.abort();
    await tail;
    expect(times()).toEqual(['03:10', '03:11', '03:12', '03:13']);
    expect(lines[3]).toMatch(/failed {2}team\/webhook\/0 {2}\{alertname="Down"\} {2}a {2}failed to send: serverError/);
  });

  describe('why', () => {
    it('shows the notification sent at the tick', async () => {
      await append(at(-2), at(-1, { ...unchanged(T - 2 * MINUTE), tickMs: T - 2 * MINUTE, instance: 'b' }));
      const text = await why();
      expect(text).toContain(
        'team/webhook/0, group {}:{alertname="Down"}\nat 2026-03-01T03:10:00.000Z, a: sent 1 firing',
      );
      expect(text).toContain('skipped');
    });

    it('shows the earlier decision and the ticks if nothing new was decided', async () => {
      await append(at(-232), at(-227, unchanged(T - 232 * MINUTE)), at(8, { reason: 'repeat interval elapsed' }));
      const text = await why();
      expect(text).toContain(
        'a has not changed its decision since 2026-02-28T23:25:00.000Z: not sent: the same notification was sent at 2026-02-28T23:20:00.000Z, ' +
          'and repeats after 2026-03-01T03:20:00.000Z; ' +
          'the group ticks at 2026-03-01T03:10:00.000Z and 2026-03-01T03:15:00.000Z, and nothing new was decided until then',
      );
      expect(text).toContain('2026-03-01T03:20:00.000Z  sent');
    });

    it('names a silence that superseded an earlier decision', async () => {
      const silenced = {
        integration: null,
        index: null,
        outcome: 'suppressed',
        reason: 'silenced',
        suppressed: 1,
        alerts: SENT.alerts.map((one) => ({ ...one, silencedBy: ['s1'] })),
      };
      await append(at(-60), at(-55, unchanged(T - 60 * MINUTE)), at(-50, silenced));
      expect(await why()).toContain('not sent: silenced; 1 alert suppressed: 1 silenced by s1');
    });

    it('says that the group had not ticked yet', async () => {
      await append(at(1));
      expect(await why()).toContain(
        'nothing was decided yet: the group did not exist or had not ticked (group_wait); ' +
          'the first decision is 1m later, 2026-03-01T03:13:00.000Z: sent 1 firing: first notification',
      );
    });

    it('describes the alerts and active instances if there is no decision', async () => {
      expect(await why()).toBe(
        'no decisions were found for these alerts\n' +
          'the log has no such alert: none was received, or it was resolved and has been deleted\n' +
          'no instance wrote any decision from 2026-03-01T02:42:00.000Z to 2026-03-01T03:42:00.000Z: ' +
          'none ran, or no group had anything new',
      );
      await append(at(-1), at(1));
      await alert({ alertname: 'Full', n: 'late' }, T + MINUTE, T + 2 * MINUTE);
      await alert({ alertname: 'Full', n: 'over' }, T - 9 * MINUTE, T - MINUTE);
      await alert({ alertname: 'Full', n: 'then' }, T - 5 * MINUTE, T + 99 * MINUTE);
      const text = await why({ matchers: [matcher('alertname', 'Full')] });
      expect(text.split('\n')).toEqual([
        'no decisions were found for these alerts',
        '{alertname="Full", n="over"}: it was resolved at 2026-03-01T03:11:00.000Z, before the given time',
        expect.stringContaining('n="then"}: it has been firing since 2026-03-01T03:07:00.000Z (last received by b at'),
        '{alertname="Full", n="late"}: it began at 2026-03-01T03:13:00.000Z, after the given time',
        expect.stringMatching(/^instances that wrote decisions of other groups from .*: a \(2\)$/),
      ]);
    });

    it('prints JSON', async () => {
      await append(at(-2));
      const found = await findWhy(log, { notifications: TOPIC, alerts: 'alerts' }, query());
      expect(whyJson(found, query())).toMatchObject({
        time: '2026-03-01T03:12:00.000Z',
        targets: [
          {
            target: 'team/webhook/0',
            verdict: expect.stringContaining('sent 1 firing'),
            tickBefore: '2026-03-01T03:10:00.000Z',
            tickAfter: '2026-03-01T03:15:00.000Z',
            decisions: [{ outcome: 'sent' }],
          },
        ],
        reasons: [],
      });
    });
  });

  describe('its flags', () => {
    it('interpret a time of day as its most recent occurrence', () => {
      expect(pointInTime('03:12', T)).toBe(T);
      expect(pointInTime('03:12:01', T)).toBe(T + 1000 - 1440 * MINUTE);
      expect(pointInTime('2026-03-01T03:12:00Z', 0)).toBe(T);
      expect(pointInTime(String(T / 1000), 0)).toBe(T);
    });

    it.each([
      [() => pointInTime('24:00', T), 'TIME: expected RFC 3339'],
      [() => parseFilterFlags({ since: 'noon' }, T), '--since: expected a duration'],
      [() => parseFilterFlags({ outcome: ['lost'] }, T), 'bad outcome "lost"'],
      [() => parseFilterFlags({ filter: ['a'] }, T), 'bad matcher format'],
      [() => argumentsOf(SEARCH, { limit: '0' }), '--limit: expected a positive integer, got "0"'],
    ])('are rejected if they are invalid', (read, problem) => {
      expect(read).toThrow(CommandExit);
      expect(read).toThrow(problem);
    });
  });
});
