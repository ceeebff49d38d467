import { describe, expect, it } from '@jest/globals';

import { flushedAlert } from '../fixtures.ts';
import { describeContract, SECRET } from '../suite/describe-contract.ts';
import { type Answer, jsonReply } from '../suite/fake-service.ts';
import { rig } from '../suite/rig.ts';
import { restApi } from './rest-api.ts';

const settings = {
  api_url: 'https://jira.example/rest/api/2',
  project: 'PLATFORM',
  issue_type: 'Bug',
  http_config: { authorization: { credentials: SECRET } },
};
const v3 = { ...settings, api_url: 'https://jira.example/rest/api/3' };
const NOTE = '{{ .CommonLabels.note }}';

describeContract({
  type: 'jira',
  settings,
  secretFiles: [],
  templated: 'summary',
  answer: restApi(),
  statuses: { 200: 'failed other' },
});

describe('jira', () => {
  it('keeps a label as text in the query, the summary and the description', async () => {
    const { send, service } = await rig(
      'jira',
      { ...settings, project: NOTE, summary: NOTE, description: `[~ann] ${NOTE}` },
      restApi(),
    );
    await send({ alerts: [flushedAlert({ note: '" or\n[~bob]' })] });
    expect(service.received.map(({ body }): unknown => JSON.parse(body))).toMatchObject([
      { jql: expect.stringContaining(String.raw`project="\" or\n[~bob]" and`) },
      { fields: { summary: '" or [~bob]', description: '[~ann] " or\n[\u200B~bob]' } },
    ]);
  });

  it('keeps a label as text in a document', async () => {
    const { send, service } = await rig(
      'jira',
      { ...v3, description: `{"type":"doc","content":[{"type":"text","text":"${NOTE}"}]}` },
      restApi(),
    );
    const note = '"},\n{"type":"mention';
    await send({ alerts: [flushedAlert({ note })] });
    expect(JSON.parse(service.received[1]?.body ?? '')).toMatchObject({
      fields: { description: { content: [{ text: note }] } },
    });
  });

  it('rejects wiki text for version 3 of the API', async () => {
    const { send } = await rig('jira', v3, restApi());
    expect(await send()).toMatchObject({ outcome: 'failed', message: expect.stringContaining('must be JSON') });
  });

  it('lists the available transitions if the configured one is missing', async () => {
    const { send } = await rig(
      'jira',
      { ...settings, reopen_transition: 'Open', reopen_duration: '1h' },
      restApi('done'),
    );
    expect(await send()).toMatchObject({
      outcome: 'failed',
      message: 'cannot apply the transition "Open" to PLATFORM-1: Jira offers "Reopen", "Done"',
    });
  });

  it('does not retry if the connection breaks while it creates an issue', async () => {
    const { send, service } = await rig('jira', settings);
    service.answer = (request, earlier) => {
      if (request.url.endsWith('/issue')) service.dropConnections();
      return restApi()(request, earlier);
    };
    expect(await send()).toMatchObject({
      outcome: 'failed',
      message: expect.stringContaining('cannot create the issue'),
    });
  });
});

describe('the resolution of a Jira issue', () => {
  const closing = { ...settings, resolve_transition: 'Done', send_resolved: true };
  const alerts = [flushedAlert({ alertname: 'A' }, { resolved: true })];
  const issue = (category: string, key = 'PLATFORM-1'): ReturnType<typeof jsonReply> =>
    jsonReply({ key, fields: { status: { statusCategory: { key: category } } } });
  const isTransition = ({ method, url }: Parameters<Answer>[0]): boolean =>
    method === 'POST' && url.endsWith('/transitions');

  it.each(['AUTHENTICATED_FAILED', 'OUT, AUTHENTICATION_DENIED'])(
    'fails if a search is a visitor’s: %s',
    async (reason) => {
      const { send } = await rig('jira', closing, () => ({
        ...jsonReply({ issues: [] }),
        headers: { 'x-seraph-loginreason': reason },
      }));
      expect(await send({ alerts })).toMatchObject({ outcome: 'failed', reason: 'authError' });
    },
  );

  it.each([
    ['is open', issue('new'), 'sent', true],
    ['is done', issue('done'), 'sent', false],
    ['has moved', issue('new', 'OTHER-7'), 'sent', false],
    ['is gone', jsonReply({}, 404), 'sent', false],
    ['needs a login', jsonReply({}, 401), 'failed', false],
  ])('goes by its key if the search lacks an issue that %s', async (_name, reply, outcome, isClosed) => {
    const { send, service } = await rig('jira', closing, (request, earlier) => {
      if (request.url.includes('/search')) return jsonReply({ issues: [] });
      return request.url.includes('/PLATFORM-1?') ? reply : restApi()(request, earlier);
    });
    const created = await send();
    const receiverData = (created.outcome === 'sent' ? created.receiverData : undefined) ?? new Map();
    expect(await send({ alerts, receiverData })).toMatchObject({ outcome });
    expect(service.received.some(isTransition)).toBe(isClosed);
  });

  it('closes an issue whose fields Jira refuses, and reports the refusal', async () => {
    const { send, service } = await rig('jira', closing, (request, earlier) =>
      request.method === 'PUT' ? jsonReply({ errors: {} }, 400) : restApi('new')(request, earlier),
    );
    expect(await send({ alerts })).toMatchObject({ message: expect.stringContaining('cannot update PLATFORM-1') });
    expect(service.received.some(isTransition)).toBe(true);
  });
});
