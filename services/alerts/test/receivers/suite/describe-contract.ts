import { rmSync } from 'node:fs';

import { describe, expect, it } from '@jest/globals';
import { type AlertmanagerConfig, formatAlertmanagerConfig } from '@tandem/alertmanager/config';
import { until } from '@tandem/testing';

import { type Preview, previewReceiver } from '../../../src/receivers/index.ts';
import { notification, RENDER_CONTEXT } from '../fixtures.ts';
import type { Reply } from '../receiver.ts';
import { type Answer, OK, type ServiceRequest, type Settings } from './fake-service.ts';
import { expectGolden, GROUPS } from './golden.ts';
import { configWith, rig, secretFile } from './rig.ts';

/** Every secret in a contract's settings contains this, so that the suite can look for it. */
export const SECRET = 's3cret-0001';
const ROTATED = 's3cret-0002';

/** The outcome and reason for each status, unless a contract says otherwise. */
const STATUSES = {
  400: 'failed clientError',
  401: 'failed authError',
  403: 'failed authError',
  404: 'failed clientError',
  429: 'retry rateLimited',
  500: 'retry serverError',
  503: 'retry serverError',
};

export interface Contract {
  readonly type: string;
  /** Distinguishes several contracts of one type, and names the golden file. */
  readonly name?: string;
  /** A minimal configuration with HTTPS URLs. */
  readonly settings: Settings;
  /** The keys in `settings` that can also be given as `<key>_file`. */
  readonly secretFiles: readonly string[];
  /** A setting that is a template, or a function that puts a template into nested settings. */
  readonly templated: string | ((source: string) => Settings);
  /** How the service accepts requests. Default: 200 with `ok`. */
  readonly answer?: Answer;
  /** How the service reports an error. Default: the status, with the detail as the body. */
  readonly refusal?: (status: number, detail: string, request: ServiceRequest) => Reply;
  /** The rows that differ from `STATUSES`. */
  readonly statuses?: Readonly<Record<number, string>>;
  readonly toleratesTemplateErrors?: boolean;
  /** Replaces times and signatures for the golden file. */
  readonly normalize?: (request: ServiceRequest) => ServiceRequest;
}

/** Tests what every receiver type that uses HTTP must do. */
export function describeContract(contract: Contract): void {
  const { type, name = type, settings, answer = OK, normalize = (request: ServiceRequest) => request } = contract;
  const { refusal = (status: number, body: string): Reply => ({ status, body }) } = contract;

  describe(`the contract of ${name}`, () => {
    it('sends the golden requests for firing, resolved, mixed and truncated groups', async () => {
      const sections = [];
      for (const [group, alerts] of Object.entries(GROUPS)) {
        const { send, service } = await rig(type, settings, answer);
        expect(await send({ alerts })).toMatchObject({ outcome: 'sent' });
        sections.push(`# ${group}\n${service.received.map(normalize).map(formatRequest).join('')}`);
      }
      expectGolden(type, name, sections.join('\n'));
    });

    it('follows its retry table, and hides secrets that the service echoes', async () => {
      const { send, service } = await rig(type, settings);
      const expected = { ...STATUSES, ...contract.statuses };
      const actual: Record<string, string> = {};
      for (const status of Object.keys(expected)) {
        service.answer = (request) => refusal(Number(status), secretsIn(request), request);
        const result = await send();
        actual[status] = result.outcome === 'sent' ? 'sent' : `${result.outcome} ${result.reason}`;
        expect(JSON.stringify(result)).not.toContain(SECRET);
      }
      expect(actual).toEqual(expected);
    });

    it('passes on the Retry-After of a server error', async () => {
      const { send } = await rig(type, settings, () => ({ status: 503, headers: { 'retry-after': '7' } }));
      expect(Reflect.get(await send(), 'retryAfterMs')).toBe(7000);
    });

    it('makes no request, for any notification, until the waiting time of a 429 is over', async () => {
      let nowMs = Date.now();
      const limited = (): Reply => ({ status: 429, headers: { 'retry-after': '30' } });
      const { send, service } = await rig(type, settings, limited, () => nowMs);
      expect(await send()).toMatchObject({ outcome: 'retry', reason: 'rateLimited', retryAfterMs: 30_000 });
      service.answer = answer;
      nowMs += 20_000;
      expect(await send()).toMatchObject({ outcome: 'retry', reason: 'rateLimited', retryAfterMs: 10_000 });
      expect(service.received).toHaveLength(1);
      nowMs += 10_000;
      expect(await send()).toMatchObject({ outcome: 'sent' });
    });

    it('sends nothing to a server with an untrusted certificate', async () => {
      const http = { ...(settings['http_config'] as Settings | undefined), tls_config: { server_name: 'localhost' } };
      const { send, service } = await rig(type, { ...settings, http_config: http }, answer);
      expect(await send()).toMatchObject({ outcome: 'retry', message: expect.stringContaining('certificate') });
      expect(service.received).toEqual([]);
    });

    it('stops waiting for an answer when the flush ends', async () => {
      const { send, service } = await rig(type, settings, () => 'hang');
      const flush = new AbortController();
      const outcome = send({}, flush.signal);
      await until(() => service.received.length > 0, { what: 'a request' });
      flush.abort();
      expect(await outcome).toMatchObject({ outcome: 'retry', reason: 'contextCanceled' });
    });

    const { templated } = contract;
    const failing = '{{ template "absent" }}';
    const withTemplate = (source: string): Settings => ({
      ...settings,
      ...(typeof templated === 'string' ? { [templated]: source } : templated(source)),
    });
    const broken = withTemplate(failing);

    it('sends what a template printed before it failed, and reports the error', async () => {
      const { send, service } = await rig(type, withTemplate(`was{{ .Status }}${failing}never`), answer);
      expect(await send()).toMatchObject({
        outcome: 'sent',
        answer: expect.stringMatching(/, but a template failed: \S+:1:\d+: .*absent/u),
        templateErrors: 1,
      });
      expect(JSON.stringify(service.received)).toMatch(/wasfiring(?!never)/u);
    });

    it('reports a template that fails in its preview', () => {
      expect(previewsOf(configWith(type, broken))).toMatchObject([
        { message: { error: expect.stringContaining('absent') } },
      ]);
    });

    if (!contract.toleratesTemplateErrors && typeof templated === 'string') {
      it('sends a plain text if a template fails before it has printed anything', async () => {
        const { send, service } = await rig(type, broken, answer);
        expect(await send()).toMatchObject({ outcome: 'sent', answer: expect.stringContaining('absent') });
        expect(JSON.stringify(service.received)).toMatch(/FIRING(?: |\+|%20)\w/u);
      });
    }

    if (type === 'webhook') {
      it('sends nothing if a template of its payload fails before it has printed anything', async () => {
        const { send, service } = await rig(type, broken, answer);
        expect(await send()).toMatchObject({ outcome: 'failed', message: expect.stringContaining('absent') });
        expect(service.received).toEqual([]);
      });
    }

    it('shows no secret in the status or in a preview', () => {
      const config = configWith(type, settings);
      const previews = previewsOf(config);
      expect(previews).toMatchObject([{ type, message: { ok: true } }]);
      expect(JSON.stringify(previews) + formatAlertmanagerConfig(config)).not.toContain(SECRET);
    });

    for (const key of contract.secretFiles) {
      it(`rereads ${key}_file when it changes, and keeps the last one when it is gone`, async () => {
        const value = String(settings[key]);
        const file = secretFile(key, `${value}\r\n`);
        const { send, service } = await rig(type, { ...settings, [key]: undefined, [`${key}_file`]: file }, answer);
        expect(await send()).toMatchObject({ outcome: 'sent' });
        secretFile(key, value.replace(SECRET, ROTATED));
        expect(await send()).toMatchObject({ outcome: 'sent' });
        expect(JSON.stringify(service.received)).toContain(ROTATED);
        rmSync(file);
        expect(await send()).toMatchObject({ outcome: 'sent' });
      });
    }
  });
}

function previewsOf(config: AlertmanagerConfig): readonly Preview[] {
  return config.receivers.flatMap((one) => previewReceiver(one, notification(), RENDER_CONTEXT));
}

function formatRequest({ method, url, headers, body }: ServiceRequest): string {
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}`);
  return `${[`${method} ${url}`, ...lines.toSorted(), body].join('\n').trimEnd()}\n`;
}

/** Returns only the words that hold a secret, since a long echo would be cut off before them. */
function secretsIn(request: ServiceRequest): string {
  const words = formatRequest(request).split(/[\s"]/u);
  return words.filter((word) => word.includes(SECRET)).join(' ');
}
