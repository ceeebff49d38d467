import { afterAll, describe, expect, it } from '@jest/globals';
import { Refused } from '@tandem/admin/refused';
import { SENT } from '@tandem/alerts/test/admin/sent-decision';
import type { AlertWhy } from '@tandem/api/why';
import type { OutgoingRecord } from '@tandem/log';
import { type NotificationDecision, notificationDecisionRecord } from '@tandem/records';
import { encodeCheckpoint, NO_CHECKPOINT } from '@tandem/rollup/stored';
import { replayRules } from '@tandem/rule-tools';

import { whyText } from '../../src/commands/why.ts';
import { explainAlert, type WhySources } from '../../src/why-alert/explain-alert.ts';
import { readAlert } from '../../src/why-alert/question.ts';
import { configFromText } from '../config.ts';
import { at, CONFIG, END, NO_LIMITS, rulesLog, RUNNING, time } from './rules-log.ts';

const log = await rulesLog();
afterAll(() => log.close());

const LABELS = { alertname: 'Busy', cluster: 'prod', host: 'x', severity: 'page', tandem_tenant: 't' };

function decision(minute: number, changes: Partial<NotificationDecision['alerts'][number]>): NotificationDecision {
  const outcome = Object.keys(changes).length === 0 ? 'sent' : 'suppressed';
  const alerts = SENT.alerts.map((alert) => ({ ...alert, labels: LABELS, ...changes }));
  return { ...SENT, sequence: minute, tickMs: at(minute), decidedAtMs: at(minute), outcome, alerts };
}

function decisionRecord(each: NotificationDecision): OutgoingRecord {
  return { topic: 'tandem.notifications', partition: 0, key: null, ...notificationDecisionRecord.encode(each) };
}

await log.append(
  [decision(44, {}), decision(104, { silencedBy: ['s1'] }), decision(180, { inhibitedBy: 'f1' })].map(decisionRecord),
);

function why(text: string, minute: number, changes: Partial<WhySources> = {}, id?: string): Promise<AlertWhy> {
  const [name = '', ...labels] = text.split(' ');
  const running = { groups: [RUNNING], url: undefined, problem: null };
  return explainAlert(
    {
      log,
      config: CONFIG,
      running,
      nowMs: at(END + 60),
      replay: (request) => replayRules(log, request, NO_LIMITS),
      ...changes,
    },
    { ...readAlert(name, labels), id, tenant: 't', atMs: at(minute) },
  );
}

const withAlerting = (alerting: object): Partial<WhySources> => ({
  config: configFromText(JSON.stringify({ rollup: { alerting } })),
});
const withGroup = (changes: object): Partial<WhySources> => ({
  running: { groups: [{ ...RUNNING, ...changes }], url: undefined, problem: 'It is off.' },
});
const DROP = [{ source_labels: ['severity'], regex: 'page', action: 'drop' }];
const SKIPPED = RUNNING.rules.map((rule) => ({ ...rule, skipped: true, lastError: 'it has @' }));

describe('the step at which an alert stopped', () => {
  it.each<[AlertWhy['cause'], string, number, string, Partial<WhySources>?]>([
    ['no rule', 'busy', 5, 'Did you mean Busy?'],
    ['alerting is off', 'Other', 5, 'It is off.', withGroup({ rules: [], passedOver: 1 })],
    ['rule fails', 'Clash', 5, `failed at ${time(5)}: vector contains metrics with the same labelset`],
    ['rule fails', 'Typo', 5, 'it has @', withGroup({ rules: SKIPPED })],
    ['not evaluated', 'Never', END + 30, `after ${time(END)}`],
    ['no series', 'Typo', 8, 'No series matches {__name__="lode"}'],
    ['no series', 'Busy host=z', 8, 'reads no series for {host="z"}'],
    ['condition false', 'Busy host=y', 45, 'load{cluster="test", host="y"} was 2, which is not > 5'],
    ['condition false', 'Never', 8, 'the expression had no result'],
    [
      'interrupted',
      'Busy',
      14,
      `the evaluation at ${time(12)} had no result for it. That was after 2m, and "for" asks for 3m`,
    ],
    ['over before it was sent', 'Busy', 74, `recorded this only at ${time(80)}`],
    ['dropped', 'Busy', 45, 'alert_relabel_configs drops it', withAlerting({ alert_relabel_configs: DROP })],
    [
      'dropped',
      'Busy',
      45,
      'for all Alertmanagers',
      withAlerting({
        own_service: false,
        alertmanagers: [{ static_configs: [{ targets: ['127.0.0.1:1'] }], alert_relabel_configs: DROP }],
      }),
    ],
    [
      'no alert',
      'Never',
      8,
      'the log now give 2 results',
      withGroup({ rules: RUNNING.rules.map((rule) => ({ ...rule, query: 'sum by (host) (up or load)' })) }),
    ],
    ['silenced', 'Busy', 110, 'silenced by s1', withGroup({ name: 'renamed' })],
    ['pending', 'Slow', 190, `the first evaluation from ${time(220)} on`],
    [
      'pending',
      'Slow',
      190,
      `stays pending until ${time(400)} at the latest`,
      withGroup({ rules: RUNNING.rules.map((rule) => ({ ...rule, pendingUntil: new Date(at(400)).toISOString() })) }),
    ],
    ['dropped', 'Unheard', 45, 'There is no alerts service'],
    ['silenced', 'Busy', 110, 'silenced by s1'],
    ['inhibited', 'Busy', 190, `fired at ${time(103)} with the value 9`],
    ['told', 'Busy tandem_tenant=t severity=page', 45, 'team/webhook/0 was notified'],
  ])('is "%s" for %s in minute %d', async (cause, text, minute, sentence, changes = {}) => {
    expect(await why(text, minute, changes)).toMatchObject({ cause, verdict: expect.stringContaining(sentence) });
  });
});

describe('an alert that fired', () => {
  it('has its evaluations, and the replicas that sent the samples of its own series', async () => {
    const answer = await why('Busy', 43);
    const rows = answer.alert?.evaluations.map(({ timeMs, state, value }) => [timeMs, state, value]);
    expect(rows?.slice(2, 4)).toEqual([
      [at(42), 'pending', '9'],
      [at(43), 'firing', '9'],
    ]);
    expect(rows?.at(-1)).toEqual([at(50), 'ended', null]);
    expect(answer.suppliers).toMatchObject([
      { cluster: 'prod', replica: 'a', lastMs: at(41) },
      { cluster: 'prod', replica: 'b', samples: 2, firstMs: at(42), series: 'load{cluster="prod", host="x"}' },
    ]);
    expect(whyText(answer)).toContain(`prod: b took over from a at ${time(42)} (failover)`);
    expect(answer.others.map(({ activeAtMs }) => activeAtMs)).toEqual([at(100), at(70), at(10)]);
  });

  it('says that it shows only some of the evaluations, if it does', async () => {
    const answer = await why('Busy', 43);
    const withMore = { ...answer, alert: answer.alert && { ...answer.alert, count: 100 } };
    expect(whyText(answer)).not.toContain('the first and the last');
    expect(whyText(withMore)).toContain('These are the first and the last of each state.');
  });

  it('has its first notification beside the decision that stands', async () => {
    expect((await why('Busy', 49)).delivery?.steps).toEqual([
      expect.stringContaining(`at ${time(44)}, a: sent`),
      expect.stringContaining('has not changed its decision'),
    ]);
  });

  it('is found by the id in its link, and by no other', async () => {
    const { alert } = await why('Busy', 43);
    expect((await why('Busy', 43, {}, alert?.id)).alert).toEqual(alert);
    expect((await why('Busy', 43, {}, '0')).alert).toBeNull();
  });

  it('is explained without the samples, if they cannot be read', async () => {
    const replay = (): Promise<never> => Promise.reject(new Refused(403, 'not yours'));
    expect(await why('Busy', 43, { replay })).toMatchObject({
      cause: 'told',
      runs: [],
      suppliers: [],
      notes: [expect.stringContaining('not yours')],
    });
  });
});

it.each([[''], ['job=~"a"'], ['{']])('the labels %j are refused without a name', (labels) => {
  expect(() => readAlert('', [labels])).toThrow(Refused);
});

it.each<[string, object, string]>([
  [
    'whose clock stands still',
    { cluster: 'prod' },
    `The samples of prod end at about ${time(45)}, so it stays as it was`,
  ],
  [
    'that evaluations lack',
    { missing: 'prod' },
    'Its last evaluation lacked these clusters, which may hold it as it was: prod.',
  ],
])('an alert names a cluster %s', async (_, changes, sentence) => {
  const silent = await rulesLog(45, true, changes);
  expect((await why('Busy', 49, { log: silent, nowMs: at(60) })).verdict).toContain(sentence);
  await silent.close();
});

describe('a rule that waits', () => {
  const id = '/rules.yml;g;0';
  const recording = RUNNING.rules.find(({ type }) => type === 'recording')?.name ?? '';
  const waits = `was last evaluated at ${time(5)}, and waits for the cluster test, which has stopped sending.`;

  it.each<[lane: string, question: string, verdict: string | undefined]>([
    ['t', 'Busy', `The rule ${waits}`],
    ['t\ntest', 'Busy cluster=test', `For test, the rule ${waits}`],
    ['t\ntest', 'Busy cluster=prod', undefined],
    ['\tt', recording, `The rule ${waits}`],
    ['\tt', 'Busy', undefined],
    ['other', 'Busy', undefined],
  ])('in the lane %j, asked for %s', async (lane, question, verdict) => {
    const own = await rulesLog(5);
    const checkpoint = encodeCheckpoint({
      ...NO_CHECKPOINT,
      positions: new Map([[id, { atMs: at(8), behind: new Map([[lane, at(5)]]) }]]),
      waits: new Map([[id, [{ lane, reason: 'silence', cluster: 'test' }]]]),
    });
    await own.append([{ topic: 'tandem.rollups', partition: 0, key: null, ...checkpoint }]);
    const answer = await why(question, 8, { log: own }).finally(() => own.close());
    expect(answer.cause === 'waits' ? answer.verdict.slice(0, verdict?.length) : undefined).toBe(verdict);
  });
});
