import { randomUUID } from 'node:crypto';

import { beforeEach, describe, expect, it } from '@jest/globals';

import { ApiV2 } from '../../src/api/api-v2.ts';
import type { AcknowledgementView } from '../../src/api/views.ts';
import { type Process, SimulatedCluster } from '../service/simulated-cluster.ts';
import { requestOf } from './call-route.ts';

const PATH = '/tandem/acknowledgements';

let world: SimulatedCluster;
let instance: Process;

beforeEach(async () => {
  world = new SimulatedCluster();
  // The API takes only UUIDs for the IDs of silences.
  world.newId = randomUUID;
  instance = world.start({ name: 'a' });
  await world.run(1000);
  const labels = [{ alertname: 'Full', pod: 'db' }, { alertname: 'Full', pod: 'web' }, { alertname: 'Slow' }];
  void instance.post(...labels.map((one) => ({ labels: one })));
  await world.run(2000);
});

async function call(
  method: string,
  target: string,
  body?: object,
): Promise<{ readonly status: number; readonly body: readonly AcknowledgementView[] }> {
  const api = new ApiV2('', { backend: instance.service.backend, matcherMode: 'default', version: '' });
  const answer = api.handle(requestOf(method, `/api/v2${target}`, body && { body: JSON.stringify(body) }));
  const state = { isOver: false };
  void answer.finally(() => (state.isOver = true));
  while (!state.isOver) await world.run(100);
  const { status, body: text = '' } = await answer;
  return { status, body: JSON.parse(Buffer.from(text).toString()) as never };
}

const holders = async (): Promise<readonly string[]> =>
  (await call('GET', PATH)).body.map(({ labels, by }) => `${labels['pod']} ${by}`).toSorted();

describe('acknowledgements in the API', () => {
  it('take a group, pass an alert on, and are taken back', async () => {
    const { body } = await call('POST', PATH, { group: ['{}:{alertname="Full"}'], by: 'Ann', comment: 'on it' });
    expect(body).toMatchObject([{ comment: 'on it' }, { comment: 'on it' }]);
    await world.run(5000);
    await call('POST', PATH, { fingerprint: [body[0]?.fingerprint], by: 'Bo', duration: '1h' });
    expect(await holders()).toEqual(['db Bo', 'web Ann']);
    await call('DELETE', `${PATH}?filter=pod%3Dweb`);
    expect(await holders()).toEqual(['db Bo']);
  });

  it('are silences to Alertmanager’s clients, and ordinary ones once their matchers are edited', async () => {
    const [taken] = (await call('POST', PATH, { filter: ['pod="db"'], by: 'Ann', comment: 'on it' })).body;
    const silence: object = (await call('GET', `/silence/${taken?.silenceID}`)).body;
    expect(silence).toMatchObject({ createdBy: 'Ann', comment: 'Acknowledged: on it' });
    const status = { state: 'suppressed', silencedBy: [taken?.silenceID] };
    expect((await call('GET', '/alerts?filter=pod%3Ddb')).body).toMatchObject([{ status }]);
    await call('POST', '/silences', { ...silence, matchers: [{ name: 'alertname', value: 'Full', isRegex: false }] });
    expect(await holders()).toEqual([]);
    expect((await call('GET', '/alerts?silenced=false')).body).toMatchObject([{ labels: { alertname: 'Slow' } }]);
  });

  it.each([{}, { annotations: { ticket: '7' } }, { startsAt: '2020-01-01T00:00:00Z' }])(
    'stay acknowledgements if a client that drops annotations extends them with %j',
    async (more) => {
      const [taken] = (await call('POST', PATH, { filter: ['pod="db"'], by: 'Ann' })).body;
      const silence: object = (await call('GET', `/silence/${taken?.silenceID}`)).body;
      const endsAt = new Date(world.time.nowMs + 86_400_000).toISOString();
      await call('POST', '/silences', { ...silence, annotations: undefined, endsAt, ...more });
      expect((await call('GET', PATH)).body).toMatchObject([{ by: 'Ann', endsAt }]);
    },
  );

  const many = (item: unknown): readonly unknown[] => Array.from({ length: 5000 }, () => item);
  it.each([
    [{ fingerprint: many('x') }, 'fingerprint: expected at most 1000 items'],
    [{ filter: many('pod="db"') }, 'filter: expected at most 1000 items'],
    [{ group: many(1) }, 'group: expected at most 1000 items'],
    [{ fingerprint: many('x').slice(0, 1000) }, 'fingerprint: 0: expected 16'],
    [Object.fromEntries(many(1).map((_, index) => [`key${index}`, 1])), 'key0'],
    [{ filter: ['pod="db"'], duration: 'x'.repeat(5000) }, 'duration: '],
  ])('refuse a large request in few words (%#)', async (body, error) => {
    const answer = await call('POST', PATH, { by: 'Ann', ...body });
    expect(answer).toEqual({ status: 400, body: expect.stringContaining(error) });
    expect(answer.body.length).toBeLessThan(400);
  });

  it.each([
    [{ by: 'Ann' }, 400, 'name the alerts'],
    [{ by: 'Ann', filter: [' '] }, 400, 'filter: expected a matcher'],
    [{ by: 'Ann', filter: ['a=~"("'] }, 400, 'filter: '],
    [{ by: ' ', filter: ['pod="db"'] }, 400, 'by: say who'],
    [{ by: 'Ann', fingerprint: ['xyz'] }, 400, 'fingerprint: 0: expected 16'],
    [{ by: 'Ann', filter: ['pod="db"'], duration: '31d' }, 400, 'duration: expected'],
    [{ by: 'Ann', filter: ['pod="db"'], until: 'x' }, 400, 'until'],
    [{ by: 'Ann', filter: ['pod="none"'] }, 404, 'no such alert fires'],
    [{ by: 'Ann', group: ['none'] }, 404, 'no such alert fires'],
  ])('refuse %j', async (body, status, error) => {
    expect(await call('POST', PATH, body)).toEqual({ status, body: expect.stringContaining(error) });
    expect(await holders()).toEqual([]);
  });

  it('refuse more than a thousand alerts, and to take back everything unasked', async () => {
    void instance.post(...Array.from({ length: 1001 }, (_, id) => ({ labels: { alertname: 'Many', id: `${id}` } })));
    await world.run(500);
    expect((await call('POST', PATH, { by: 'Ann', filter: ['alertname="Many"'] })).body).toContain('1001 alerts');
    expect((await call('DELETE', PATH)).status).toBe(400);
  });
});
