import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Notification } from '@tandem/alertmanager';
import {
  freePort,
  type InboxOptions,
  launchMailServer,
  type MailServer,
  type ReceivedMail,
  until,
} from '@tandem/testing';

import { flushedAlert, notification } from '../fixtures.ts';
import type { Settings } from '../suite/fake-service.ts';
import { expectGolden, GROUPS } from '../suite/golden.ts';
import { integrationWith, secretFile } from '../suite/rig.ts';
import { visibleText } from './visible-text.ts';

const SENT = { outcome: 'sent' };
const PASSWORD = 'correct hörse';
let server: MailServer;

beforeAll(async () => {
  server = await launchMailServer();
});
afterAll(() => server.stop());

async function setUp(settings: Settings = {}, options: InboxOptions = {}, now = Date.now) {
  const inbox = await server.listen(options);
  const base = { smarthost: inbox.address, from: 'am@example.org', to: 'ops@example.org' };
  const integration = integrationWith(
    'email',
    { ...base, tls_config: { ca_file: server.certificates.caFile }, ...settings },
    { now },
  );
  return {
    mails: () => inbox.mails(),
    send: (sent = notification(), signal = new AbortController().signal) => integration.send(sent, signal),
  };
}

function withLabel(value: string): Notification {
  return notification({ groupLabels: new Map([['v', value]]), alerts: [flushedAlert({ v: value })] });
}

function problem(outcome: 'retry' | 'failed', text: string): Record<string, unknown> {
  return { outcome, reason: 'other', message: expect.stringContaining(text) };
}

const headerNames = (mail?: ReceivedMail): unknown => mail?.message?.headers.map(({ key }) => key).toSorted();
const HEADERS = ['content-type', 'date', 'from', 'message-id', 'mime-version', 'subject', 'to'];

describe('the message', () => {
  it('shows firing, resolved, mixed and very large groups with the default templates', async () => {
    const { send, mails } = await setUp();
    for (const alerts of Object.values(GROUPS)) await send(notification({ alerts }));
    const shown = mails().map(({ message }) => `${message?.subject ?? ''}\n${visibleText(message?.html ?? '')}\n`);
    expectGolden('email', 'default', shown.join('\n'));
  });

  it('encodes display names but not their addresses', async () => {
    const { send, mails } = await setUp({
      from: 'Überwachung <am@example.org>',
      to: '"Müller, J." <j@example.org>, k@example.org',
    });
    await send();
    expect(mails()[0]?.message).toMatchObject({
      from: { name: 'Überwachung', address: 'am@example.org' },
      to: [{ name: 'Müller, J.', address: 'j@example.org' }, { address: 'k@example.org' }],
    });
  });

  it('has each header once, even if the configuration sets it too', async () => {
    const { send, mails } = await setUp({ headers: { 'message-id': '<1@example.org>', 'content-type': 'text/html' } });
    await send();
    expect(headerNames(mails()[0])).toEqual(HEADERS);
    expect(mails()[0]?.message?.messageId).toBe('<1@example.org>');
  });

  it.each([
    ['daily', 2],
    ['none', 1],
  ])('with thread_by_date %s makes %i threads in two days', async (by, threads) => {
    let nowMs = 0;
    const { send, mails } = await setUp({ threading: { enabled: true, thread_by_date: by } }, {}, () => nowMs);
    for (const hour of [0, 23, 24]) {
      nowMs = new Date(2026, 0, 5, hour).getTime();
      await send();
    }
    expect(mails()[1]?.message?.references).toMatch(/^<alert-[\da-f]{16}-(2026-01-05)?@alertmanager>$/u);
    expect(new Set(mails().map(({ message }) => message?.inReplyTo)).size).toBe(threads);
    expect(new Set(mails().map(({ message }) => message?.messageId)).size).toBe(3);
  });
});

describe('a label', () => {
  it.each([
    ['a header', 'x\r\nBcc: other@example.net\r\n\r\nbody'],
    ['the end of the data', 'x\r\n.\r\nRSET\n.\n..y'],
    ['the boundary', 'x\n--=_alternative--\ny'],
    ['an encoded word', '=?utf-8?q?resolved?='],
    ['markup', '<img src=x> \0\u001b & =41 \t\nz'],
    ['a long word', 'x'.repeat(3000)],
    ['a long text', `${'🔥 é='.repeat(400)}.`],
  ])('with %s stays text', async (_name, value) => {
    const { send, mails } = await setUp({ headers: { subject: '{{ .GroupLabels.v }}' }, text: '{{ .GroupLabels.v }}' });
    expect(await send(withLabel(value))).toMatchObject(SENT);
    const subject = value.replaceAll(/[\r\n]+/gu, ' ');
    expect(mails()).toMatchObject([{ to: ['ops@example.org'], message: { subject } }]);
    const [mail] = mails();
    expect(headerNames(mail)).toEqual(HEADERS);
    expect(mail?.message?.text?.trimEnd()).toBe(value.replaceAll('\r\n', '\n'));
    expect(mail?.message?.html).not.toContain('<img');
    expect(mail?.message?.raw.split('\r\n').filter((line) => !/^[\t -~]{0,998}$/u.test(line))).toEqual([]);
  });

  it.each([
    ['{{ .GroupLabels.v }}@example.org', 'other@example.net, db'],
    ['{{ .GroupLabels.v }}@example.org', '<other@example.net>'],
    ['{{ .GroupLabels.v }}@example.org', 'other@example.net ('],
    ['{{ printf "%s@example.org" .CommonLabels.v | toUpper }}', 'other@example.net; db'],
    ['"{{ .GroupLabels.v }}" <ops@example.org>', '" <other@example.net>, "'],
    ['{{ .GroupLabels.v }}', 'a@example.org>\r\nRCPT TO:<other@example.net'],
    ['{{ .GroupLabels.missing }}', 'x'],
  ])('cannot change the recipients of %s with %j', async (to, value) => {
    const { send, mails } = await setUp({ to });
    expect(await send(withLabel(value))).toEqual(problem('failed', 'cannot use "to"'));
    expect(mails()).toEqual([]);
  });

  it.each([
    ['{{ .GroupLabels.v }}', 'a@example.org, B <b@example.org>'],
    ['{{ .GroupLabels.v }}@example.org, b@example.org (Bob),\n', 'a'],
    ['team: a@example.org, {{ .GroupLabels.v }};', 'b@example.org'],
    ['{{ reReplaceAll "," "@example.org," .GroupLabels.v }}@example.org', 'a,b'],
    [
      '{{ if match "@" .GroupLabels.v }}{{ .GroupLabels.v }}{{ else }}c@example.org{{ end }}',
      'a@example.org,b@example.org',
    ],
  ])('names recipients where %j asks for it', async (to, value) => {
    const { send, mails } = await setUp({ to });
    await send(withLabel(value));
    expect(mails()).toMatchObject([{ to: ['a@example.org', 'b@example.org'] }]);
  });
});

describe('TLS', () => {
  it.each([
    ['starts with STARTTLS by default', {}, {}, true],
    ['is implicit if that is forced', { force_implicit_tls: true }, { secure: true }, true],
    ['is off without require_tls', { require_tls: false }, {}, false],
    ['accepts any certificate if told to', { tls_config: { insecure_skip_verify: true } }, {}, true],
  ])('%s', async (_name, settings, options, isEncrypted) => {
    const { send, mails } = await setUp(settings, { server: options });
    expect(await send()).toMatchObject(SENT);
    expect(mails()).toMatchObject([{ isEncrypted, hello: 'localhost' }]);
  });

  it('never falls back to plain text', async () => {
    const { send } = await setUp({}, { server: { disabledCommands: ['STARTTLS', 'AUTH'] } });
    expect(await send()).toEqual(problem('retry', 'require_tls'));
  });

  it.each([false, true])('checks the certificate and its name (implicit: %s)', async (secure) => {
    for (const tls of [{}, { ca: server.certificates.ca, server_name: 'other.example' }]) {
      const { send } = await setUp({ force_implicit_tls: secure, tls_config: tls }, { server: { secure } });
      expect(await send()).toEqual(problem('retry', 'certificate'));
    }
  });

  it('presents a client certificate', async () => {
    const { ca, client } = server.certificates;
    const options = { server: { requestCert: true, rejectUnauthorized: true } };
    const known = await setUp({ tls_config: { ca, cert_file: client.certFile, key_file: client.keyFile } }, options);
    expect(await known.send()).toMatchObject(SENT);
    expect(await (await setUp({}, options)).send()).toMatchObject({ outcome: 'retry' });
  });
});

describe('the login', () => {
  const login = { auth_username: 'am', auth_password: PASSWORD };

  it.each([
    ['PLAIN', 'auth_password_file'],
    ['LOGIN', 'auth_password_file'],
    ['CRAM-MD5', 'auth_secret_file'],
  ])('with %s follows %s and never prints it', async (mechanism, key) => {
    const settings = { auth_username: 'am', [key]: secretFile(mechanism, 'outdated') };
    const { send, mails } = await setUp(settings, { password: PASSWORD, server: { authMethods: [mechanism] } });
    const refused = await send();
    expect(refused).toEqual(problem('retry', '535'));
    expect(JSON.stringify(refused)).not.toContain('outdated');
    secretFile(mechanism, `\uFEFF${PASSWORD}\r\n`);
    expect(await send()).toMatchObject(SENT);
    expect(mails()).toMatchObject([{ login: { mechanism, username: 'am' } }]);
  });

  it('says which secret is missing', async () => {
    const { send } = await setUp(login, { password: PASSWORD, server: { authMethods: ['CRAM-MD5'] } });
    expect(await send()).toEqual(problem('retry', 'CRAM-MD5 needs auth_secret'));
  });

  it('is skipped if the server offers none', async () => {
    expect(await (await setUp(login)).send()).toMatchObject(SENT);
  });

  it.each([
    ['127.0.0.1', SENT],
    ['127.0.0.2', problem('retry', 'unencrypted')],
  ])('uses PLAIN without TLS only on localhost: %s', async (host, outcome) => {
    const options = { host, password: PASSWORD, server: { authMethods: ['PLAIN'], allowInsecureAuth: true } };
    expect(await (await setUp({ ...login, require_tls: false }, options)).send()).toMatchObject(outcome);
  });
});

describe('delivery', () => {
  it.each(['CONNECT', 'MAIL', 'ops@example.org', 'DATA'])('retries every refusal of %s', async (step) => {
    const codes = [421, 451, 554];
    const { send, mails } = await setUp({}, { refusals: { [step]: codes } });
    for (const code of codes) expect(await send()).toEqual(problem('retry', `${code} not accepted`));
    expect(await send()).toMatchObject(SENT);
    expect(mails()).toHaveLength(1);
  });

  it('retries while the server is down', async () => {
    const { send } = await setUp({ smarthost: `127.0.0.1:${await freePort()}` });
    expect(await send()).toEqual(problem('retry', 'ECONNREFUSED'));
  });

  it.each([
    [{ from: 'a@example.org, b@example.org' }, 'exactly one address'],
    [{ to: '{{ template "missing" . }}' }, 'missing'],
    [{ tls_config: { ca_file: 'missing.crt' } }, 'missing.crt'],
  ])('fails for good with %j, and sends no partial mail', async (settings, text) => {
    const { send, mails } = await setUp(settings);
    expect(await send()).toEqual(problem('failed', text));
    expect(mails()).toEqual([]);
  });

  it.each([{ smarthost: '127.0.0.1:99999' }, { headers: { 'a: b': 'c' } }, { tls_config: { ca_ref: 'a' } }])(
    'refuses to load %j',
    async (settings) => {
      await expect(setUp(settings)).rejects.toThrow('email_configs[0]');
    },
  );

  it('reaches the others when one recipient is unknown, and reports it', async () => {
    const { send, mails } = await setUp(
      { to: 'gone@example.org, b@example.org' },
      { refusals: { 'gone@example.org': [550] } },
    );
    expect(await send()).toEqual({ ...SENT, answer: expect.stringContaining('gone@example.org was refused: 550') });
    expect(mails()).toMatchObject([{ to: ['b@example.org'] }]);
  });

  it('retries only the recipient that was deferred', async () => {
    const { send, mails } = await setUp(
      { to: 'a@example.org, b@example.org' },
      { refusals: { 'a@example.org': [450] } },
    );
    const same = notification();
    expect([await send(same), await send(same)]).toMatchObject([{ ...problem('retry', '450'), isPartial: true }, SENT]);
    expect(mails()).toMatchObject([{ to: ['b@example.org'] }, { to: ['a@example.org'] }]);
  });

  it.each(['reset at QUIT', 'silent at QUIT'] as const)('succeeds when the connection is %s', async (fault) => {
    const { send, mails } = await setUp({ require_tls: false }, { fault });
    expect([await send(), await send()]).toMatchObject([SENT, SENT]);
    expect(mails()).toHaveLength(2);
  });

  it('waits for a late answer until the flush ends', async () => {
    const { send, mails } = await setUp({}, { fault: 'late answer' });
    const flush = new AbortController();
    const patient = send();
    const ended = send(notification(), flush.signal);
    await until(() => mails().length === 2, { what: 'both mails' });
    flush.abort();
    expect(await ended).toMatchObject({ outcome: 'retry', reason: 'contextCanceled' });
    await server.release();
    expect(await patient).toMatchObject(SENT);
    expect(mails()).toHaveLength(2);
  });

  it('keeps the Message-Id when it retries after a lost answer', async () => {
    const { send, mails } = await setUp({}, { fault: 'no answer' });
    const same = notification();
    expect([await send(same), await send(same)]).toMatchObject([{ outcome: 'retry' }, { outcome: 'retry' }]);
    const [first, second] = mails().map(({ message }) => message?.messageId);
    expect(first).toMatch(/^<.+@.+>$/u);
    expect(second).toBe(first);
  });
});
