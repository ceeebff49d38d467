import { readFileSync } from 'node:fs';

import { describe, expect, it } from '@jest/globals';

import { fitMessage } from '../../../src/receivers/common/fit-message.ts';
import { jsonBodyBytes } from '../../../src/receivers/common/json-body.ts';
import { refusalOf } from '../../../src/receivers/common/response.ts';
import { type TypeName, type Vendor, VENDORS } from '../../../src/receivers/common/vendors.ts';
import { previewReceiver } from '../../../src/receivers/index.ts';
import { configOf, flushedAlert, notification, RENDER_CONTEXT } from '../fixtures.ts';

const NOW_MS = Date.UTC(2026, 0, 1);
const TEAMS_ERROR = 'Webhook message delivery failed with error: Microsoft Teams endpoint returned HTTP error';

function refusal(type: TypeName, status: number, body: unknown, own: Readonly<Record<string, string>> = {}) {
  const isText = typeof body === 'string';
  const headers = { 'content-type': isText ? 'text/plain' : 'application/json', ...own };
  const response = { status, headers, text: isText ? body : JSON.stringify(body) };
  return refusalOf(response, VENDORS[type], {}, NOW_MS);
}

describe('the body of a response with status 200', () => {
  it.each<[TypeName, unknown, string]>([
    ['msteams', '1', 'sent'],
    ['msteams', 'Microsoft Teams endpoint returned HTTP error 429', 'retry rateLimited'],
    ['msteams', `${TEAMS_ERROR} 429 with ContextId 1`, 'retry rateLimited'],
    ['msteams', `${TEAMS_ERROR} 403 with ContextId 1`, 'failed authError'],
    ['msteams', 'Webhook message delivery failed with error: a task was canceled', 'retry clientError'],
    ['msteamsv2', '', 'sent'],
    ['msteamsv2', `${TEAMS_ERROR} 502`, 'retry serverError'],
    ['pushover', { status: 1 }, 'sent'],
    ['pushover', { status: 0, errors: ['user is invalid'] }, 'failed clientError'],
    ['rocketchat', { success: false, errorType: 'error-too-many-requests' }, 'retry rateLimited'],
    ['slack', { ok: false, error: 'ratelimited' }, 'retry rateLimited'],
    ['slack', { ok: false, error: 'service_unavailable' }, 'retry serverError'],
    ['slack', { ok: false, error: 'constructor' }, 'failed clientError'],
    ['telegram', { ok: false, error_code: 429 }, 'retry rateLimited'],
    ['victorops', { result: 'success' }, 'sent'],
    ['victorops', { result: 'failure', message: 'Missing fields' }, 'failed clientError'],
    ['webhook', { ok: false, status: 0 }, 'sent'],
    ['wechat', { errcode: -1 }, 'retry serverError'],
    ['wechat', { errcode: 45009 }, 'retry rateLimited'],
  ])('of %s, %j, means: %s', (type, body, expected) => {
    const found = refusal(type, 200, body);
    expect(found === undefined ? 'sent' : `${found.outcome} ${found.reason}`).toBe(expected);
  });
});

describe('the waiting time of a 429', () => {
  it.each<[TypeName, unknown, Record<string, string>, number | undefined]>([
    ['discord', { retry_after: 64.57 }, { 'retry-after': '65' }, 64_570],
    ['discord', 'from a proxy', { 'retry-after': '65' }, 65_000],
    ['discord', { retry_after: -1 }, {}, undefined],
    ['discord', { retry_after: [3] }, {}, undefined],
    ['incidentio', { rate_limit: { retry_after: '2026-01-01T00:00:09Z' } }, {}, 9000],
    ['mattermost', 'limit exceeded', { 'x-ratelimit-reset': '3' }, 3000],
    ['mattermost', 'limit exceeded', { 'x-ratelimit-reset': String(NOW_MS / 1000 + 4) }, 4000],
    ['rocketchat', { success: false }, { 'x-ratelimit-reset': String(NOW_MS + 1234) }, 1234],
    ['telegram', { ok: false, parameters: { retry_after: 30 } }, {}, 30_000],
    ['telegram', { ok: false, parameters: null }, {}, undefined],
    ['webhook', '', { 'retry-after': '1.5' }, 1500],
  ])('from %s with %j and %j is %s ms', (type, body, headers, retryAfterMs) => {
    expect(refusal(type, 429, body, headers)).toMatchObject({ outcome: 'retry', retryAfterMs });
  });

  it('is not read from a header that a server error carries too', () => {
    const headers = { 'x-ratelimit-reset': String(NOW_MS + 60_000) };
    expect(refusal('rocketchat', 500, '', headers)).toMatchObject({ outcome: 'retry', retryAfterMs: undefined });
  });
});

describe('a message over its size', () => {
  it.each(['x', 'é', '😀', '<', '"'])(
    'of %s fills the size, keeps short texts whole and says that it was cut',
    (unit) => {
      const warnings: string[] = [];
      const message = { title: 't'.repeat(500), body: [new Map([['text', unit.repeat(50_000)]])], empty: null };
      const fitted = fitMessage(message, 5000, (warning) => warnings.push(warning)) as typeof message;
      expect(fitted).toMatchObject({ title: message.title, empty: null });
      expect(fitted.body[0]?.get('text')).toMatch(new RegExp(`^${unit}+… \\(message truncated\\)$`, 'u'));
      expect(jsonBodyBytes(fitted)).toBeLessThanOrEqual(5000);
      expect(jsonBodyBytes(fitted)).toBeGreaterThan(4990);
      expect(warnings).toHaveLength(1);
    },
  );

  const url = 'https://service.example/';
  const long = '{{ .CommonAnnotations.long }}';
  const alerts = [flushedAlert({ alertname: 'A' }, { annotations: new Map([['long', 'ж'.repeat(400_000)]]) })];

  function preview(type: TypeName, settings: object): string {
    const receivers = [{ name: 'ops', [`${type}_configs`]: [settings] }];
    const config = configOf(JSON.stringify({ route: { receiver: 'ops' }, receivers }));
    return JSON.stringify(
      config.receivers.flatMap((one) => previewReceiver(one, notification({ alerts }), RENDER_CONTEXT))[0]?.message,
    );
  }

  it.each<[TypeName, object, number]>([
    ['msteams', { webhook_url: url }, 24_000],
    ['msteamsv2', { webhook_url: url }, 24_000],
    ['mattermost', { webhook_url: url, text: long }, 760_000],
    ['incidentio', { url, alert_source_token: 'token' }, 524_288],
  ])('is cut as a whole for %s', (type, settings, maxBytes) => {
    const { value } = JSON.parse(preview(type, settings)) as { value: unknown };
    expect(JSON.stringify(value)).toContain('ж… (message truncated)');
    expect(jsonBodyBytes(value)).toBeLessThanOrEqual(maxBytes);
  });

  // A request of 24,453 bytes is known to have counted as 28,897.
  it.each(['x', '"', '\n', 'ж'])('of %j still fits when Teams has put its card into a message', (unit) => {
    const settings = { webhook_url: url, text: unit.repeat(30_000) };
    const { value } = JSON.parse(preview('msteamsv2', settings)) as { value: unknown };
    const counted = JSON.stringify(JSON.stringify(value).replaceAll('ж', String.raw`\u0436`)).length + 28_897 - 24_453;
    expect(counted).toBeLessThanOrEqual(28_672);
    expect(counted).toBeGreaterThan(28_000);
  });

  it.each<[TypeName, object, readonly number[]]>([
    [
      'opsgenie',
      { api_key: 'k', source: long, description: long, note: long, entity: long },
      [15_000, 100, 25_000, 512],
    ],
    ['pushover', { token: 't', user_key: 'u', message: 'm', url_title: long }, [100]],
    ['rocketchat', { token: 't', token_id: 'i', message_text: long }, [5000]],
    ['slack', { api_url: url, message_text: long, text: long }, [40_000, 40_000]],
    ['slack', { app_token: 't', update_message: true, message_text: long }, [4000]],
    ['wechat', { corp_id: 'c', api_secret: 's', message: long }, [1023]],
  ])('is cut by field for %s (%#)', (type, settings, lengths) => {
    expect([...preview(type, settings).matchAll(/"(ж+…?)"/gu)].map(([, text]) => text)).toEqual(
      lengths.map((length) => `${'ж'.repeat(length - 1)}…`),
    );
  });
});

describe('the table of types in the manual', () => {
  const manual = readFileSync(new URL('../../../../../docs/reference/receivers.md', import.meta.url), 'utf8').split(
    '\n',
  );

  it.each(Object.entries<Vendor>(VENDORS))('agrees with the row of %s', (type, vendor) => {
    const row = manual.find((line) => line.startsWith('| ') && line.split('|')[1]?.includes(`\`${type}_configs\``));
    const [limits = '', retried = '', wait = '', body = ''] = row?.split('|').slice(2) ?? [];
    const figures = [...limits.matchAll(/\d[\d,]*\d/gu)].map(([figure]) => Number(figure.replaceAll(',', '')));
    const { characters = {}, bytes = {}, maxJsonBytes = [], halvesAfter413 = false } = vendor;
    expect(row).toBeDefined();
    expect(figures).toEqual([Object.values(characters), Object.values(bytes), maxJsonBytes].flat());
    expect(retried.includes('413')).toBe(halvesAfter413);
    expect(retried.includes('every status')).toBe(vendor.retries === 'all');
    expect(wait.toLowerCase()).toContain(vendor.waitMember?.join('.') ?? vendor.waitHeader ?? '');
    expect(body.trim() !== '').toBe(vendor.body !== undefined);
  });
});
