import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { MatcherMode } from '@tandem/alertmanager';
import { alertmanager35, launchAlertmanager, launchAlerts, tempDir } from '@tandem/testing';
import { onDemand, peerAnswers } from '@tandem/testing/suites';
import * as fc from 'fast-check';

import { CONFIG as BASE_CONFIG } from './config.ts';
import { Exchange } from './exchange.ts';
import { anyRequest } from './fuzz-requests.ts';
import { EMPTY_REQUESTS, INTAKE_REQUESTS, TIME_REQUESTS } from './intake-requests.ts';
import { READ_REQUESTS } from './read-requests.ts';
import type { ApiRequest } from './request.ts';
import { SILENCE_REQUESTS } from './silence-requests.ts';
import { SURFACE_REQUESTS } from './surface-requests.ts';
import { serve, TestBackend } from './test-backend.ts';

/** The muted route is also outside its active interval. */
const CONFIG =
  BASE_CONFIG.replace('[always]', '[always]\n      active_time_intervals: [past]') +
  '  - {name: past, time_intervals: [{years: [2000]}]}\n';
const CORS_FLAG = '--web.cors.origin=https?://elsewhere';

/** The order matters, because later requests read what earlier ones post. */
const BEFORE = [...EMPTY_REQUESTS, ...INTAKE_REQUESTS];
/** Requests that depend on the matcher syntax. */
const MATCHERS = [...READ_REQUESTS, ...SILENCE_REQUESTS];
const AFTER = [...MATCHERS, ...TIME_REQUESTS, ...SURFACE_REQUESTS];

const answers = await peerAnswers(import.meta.url, alertmanager35);

interface Subject {
  readonly url: string;
  stop(): Promise<unknown>;
}

/** The setup of our server and of the reference Alertmanager. */
interface Comparison {
  readonly start: () => Promise<Subject>;
  readonly upstreamFlags?: readonly string[];
  readonly after: readonly ApiRequest[];
}

/** Sends each request to both servers and compares the responses. */
function describeAlike(title: string, { start, upstreamFlags = [], after }: Comparison): void {
  describe(`beside Alertmanager 0.35, ${title} answers alike`, () => {
    const upstream = onDemand(() => launchAlertmanager({ version: '0.35', config: CONFIG, flags: upstreamFlags }));
    let subject: Subject;
    let theirs: Exchange | undefined;
    let ours: Exchange;

    beforeAll(async () => {
      subject = await start();
      ours = new Exchange(subject.url);
    });
    afterAll(() => subject.stop());

    async function expectSame(request: ApiRequest): Promise<void> {
      const ignored = request.bodyDiffers === undefined ? {} : { body: '' };
      const expected = await answers.ask([CONFIG, upstreamFlags, request], async () => {
        theirs ??= new Exchange((await upstream()).url);
        return { ...(await theirs.send(request)), ...ignored };
      });
      expect([request, { ...(await ours.send(request)), ...ignored }]).toEqual([request, expected]);
    }

    test.each(named(BEFORE))('%s', (_name, request) => expectSame(request));

    test('a group lists every interval that mutes it', async () => {
      const muted = { method: 'GET', path: '/api/v2/alerts/groups?receiver=team-X' };
      await expectSame(muted);
      expect((await ours.send(muted)).body).toContain('"mutedBy":["past","always"]');
    });

    test.each(named(after))('%s', (_name, request) => expectSame(request));

    answers.describeSeeded('random requests', () => {
      test('get the same responses', async () => {
        for (const request of await fc.sample(anyRequest, { numRuns: 300 })) await expectSame(request);
      });
    });
  });
}

describeAlike('the API', { start: () => serveTables('default'), after: AFTER });
describeAlike('a process', { start: startProcess, upstreamFlags: [CORS_FLAG], after: AFTER });
describeAlike('the API in classic mode', {
  start: () => serveTables('classic'),
  upstreamFlags: ['--enable-feature=classic-mode'],
  after: MATCHERS,
});
describeAlike('the API in strict UTF-8 mode', {
  start: () => serveTables('utf8-strict'),
  upstreamFlags: ['--enable-feature=utf8-strict-mode'],
  after: MATCHERS,
});

/** Serves the routes from in-memory tables. */
function serveTables(matcherMode: MatcherMode): Promise<Subject> {
  return serve(new TestBackend(CONFIG, { matcherMode }), matcherMode, 'off');
}

/** Starts a real `tandem alerts` process. */
async function startProcess(): Promise<Subject> {
  const dir = tempDir('alerts-beside-upstream');
  const { url, process } = await launchAlerts({ config: CONFIG, dir: dir.path, flags: [CORS_FLAG] });
  const stop = async (): Promise<void> => {
    await process.stop();
    await dir.remove();
  };
  return { url, stop };
}

function named(requests: readonly ApiRequest[]): readonly (readonly [string, ApiRequest])[] {
  return requests.map((request) => [nameOf(request), request]);
}

function nameOf({ method, path, headers = {}, body = '' }: ApiRequest): string {
  const said = Object.entries(headers).map(([name, value]) => `${name}: ${value}`);
  return [method, path, ...said, body].join(' ').slice(0, 240);
}
