import { describe, expect, it } from '@jest/globals';

import { configOf } from '../fixtures.ts';
import { describeContract, SECRET } from '../suite/describe-contract.ts';
import { jsonReply } from '../suite/fake-service.ts';
import { rig } from '../suite/rig.ts';
import { webApi } from './web-api.ts';

const hook = { api_url: `https://hooks.slack.example/services/${SECRET}`, channel: '#alerts' };
const bot = { app_token: SECRET, channel: '#alerts', update_message: true, post_updates_to_thread: true };
const receiverData = new Map(Object.entries({ threadTs: '1700.0', channelId: 'C123' }));

describeContract({
  type: 'slack',
  settings: hook,
  secretFiles: ['api_url'],
  templated: 'text',
  statuses: { 200: 'failed clientError' },
  toleratesTemplateErrors: true,
});

describe('slack', () => {
  it.each([
    [
      jsonReply({ ok: false, error: `bad ${SECRET}` }),
      'failed',
      'Slack rejected the message: {"ok":false,"error":"bad <secret>"}',
    ],
    [{ ...jsonReply({}), body: '{"ok' }, 'retry', 'cannot parse Slack\'s response: {"ok'],
  ])('finds an error in a response with status 200 (%#)', async (reply, outcome, message) => {
    const { send } = await rig('slack', bot, () => reply);
    expect(await send()).toEqual({ outcome, reason: 'clientError', message });
  });

  it.each([
    ['Mon, 01 Jan 2001 00:00:30 GMT', 30_000],
    ['Sun, 31 Dec 2000 00:00:00 GMT', undefined],
    ['99999999999', 3_600_000],
    ['soon', undefined],
  ])('reads Retry-After: %s by the clock of the server', async (value, delayMs) => {
    const headers = { 'retry-after': value, date: 'Mon, 01 Jan 2001 00:00:00 GMT' };
    const { send } = await rig('slack', hook, () => ({ status: 429, headers }));
    expect(Reflect.get(await send(), 'retryAfterMs')).toBe(delayMs);
  });

  it('leaves a field empty if its template fails, and sends the others', async () => {
    const { send, service } = await rig('slack', { ...hook, text: '{{ index .Alerts 9 }}' });
    expect(await send()).toMatchObject({ outcome: 'sent' });
    expect(JSON.parse(service.received[0]?.body ?? '')).toMatchObject({
      channel: '#alerts',
      attachments: [{ title: '[FIRING:1] A (1)', text: '', color: 'danger' }],
    });
  });

  it('stores the id of the first message, even from a long response', async () => {
    const { send } = await rig('slack', { ...bot, text: 'x'.repeat(100_000) }, webApi);
    expect(await send()).toEqual({ outcome: 'sent', answer: '200 OK', receiverData });
  });

  const refusing = (member: string, error: string): ReturnType<typeof rig> =>
    rig('slack', bot, (request, earlier) =>
      request.body.includes(`"${member}":`) ? jsonReply({ ok: false, error }) : webApi(request, earlier),
    );

  it.each([
    ['ts', 'message_not_found', 1],
    ['ts', 'edit_window_closed', 1],
    ['ts', 'cant_update_message', 1],
    ['ts', 'channel_not_found', 1],
    ['thread_ts', 'restricted_action_thread_locked', 2],
  ])('starts a new message if a request with the first one as its %s gets %s', async (member, error, earlier) => {
    const { send, service } = await refusing(member, error);
    expect(await send({ receiverData })).toMatchObject({
      outcome: 'sent',
      receiverData: new Map([...receiverData, ['threadTs', `1700.${earlier}`]]),
    });
    expect(service.received).toHaveLength(earlier + 1);
    expect(service.received.at(-1)?.body).not.toContain('1700.0');
  });

  it.each(['ratelimited', 'internal_error', 'msg_too_long'])('keeps the first message after %s', async (error) => {
    const { send, service } = await refusing('ts', error);
    expect((await send({ receiverData })).outcome).not.toBe('sent');
    expect(service.received).toHaveLength(1);
  });

  it('finishes both the edit and the reply during a reload, and keeps the first id', async () => {
    const { send, close, service } = await rig('slack', bot, webApi);
    const [outcome] = await Promise.all([send({ receiverData }), close()]);
    expect(outcome).toEqual({ outcome: 'sent', answer: '200 OK' });
    expect(service.received.map(({ url, body }): unknown => [url, JSON.parse(body)])).toMatchObject([
      ['https://slack.com/api/chat.update', { channel: 'C123', ts: '1700.0' }],
      ['https://slack.com/api/chat.postMessage', { channel: 'C123', thread_ts: '1700.0' }],
    ]);
  });

  it.each([
    ['slack_api_url: "https://hooks.example"', 'post_updates_to_thread can only be used with bot tokens'],
    ['slack_api_url_file: url', "post_updates_to_thread can't be used with api_url_file"],
  ])('rejects threads with the global %s', (global, problem) => {
    const receivers = '[{name: ops, slack_configs: [{post_updates_to_thread: true}]}]';
    expect(() => configOf(`{global: {${global}}, route: {receiver: ops}, receivers: ${receivers}}`)).toThrow(problem);
  });
});
