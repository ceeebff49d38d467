import { describe, expect, test } from '@jest/globals';
import type { HttpResponse } from '@tandem/runtime/server';
import { createMetrics } from '@tandem/runtime/telemetry';

import { apiRoutes } from '../../src/index.ts';
import { html } from '../../src/pages/html.ts';
import { callRoute, requestOf } from '../api/call-route.ts';
import { CONFIG } from '../api/config.ts';
import { TestBackend } from '../api/test-backend.ts';

const NOW = Date.parse('2026-01-01T00:00:00Z');
const EVIL = `<img src=x onerror="alert('1')">`;

class Site {
  readonly backend = new TestBackend(CONFIG, { clock: () => NOW });
  readonly #routes = apiRoutes({
    backend: this.backend,
    routePrefix: '',
    matcherMode: 'default',
    metrics: createMetrics({ version: '1', processMetrics: false }),
    getConcurrency: 0,
    timeoutMs: 0,
    version: '1',
  });

  async get(target: string, template = target.split('?')[0] ?? ''): Promise<HttpResponse> {
    const request = requestOf('GET', target);
    const id = template.endsWith('/:id') ? { id: target.split('/').at(-1) ?? '' } : {};
    return callRoute(this.#routes, template, { ...request, params: id });
  }

  async page(target: string, template?: string): Promise<string> {
    return String((await this.get(target, template)).body);
  }

  async post(...alerts: readonly Readonly<Record<string, string>>[]): Promise<void> {
    await this.backend.putAlerts(
      alerts.map((labels) => ({
        labels: new Map(Object.entries(labels)),
        annotations: new Map([['summary', EVIL]]),
        generatorUrl: 'javascript:alert(1)',
      })),
    );
  }

  async silence(name: string, value: string): Promise<string> {
    const set = await this.backend.setSilence(undefined, {
      matcherSets: [[{ type: '=', name, value }]],
      endsAtMs: NOW + 3_600_000,
      createdBy: EVIL,
      comment: EVIL,
      annotations: new Map(),
    });
    if (set.kind !== 'set') throw new Error(set.kind);
    return set.id;
  }
}

const filter = (text: string): string => `filter=${encodeURIComponent(text)}`;

describe('the alerts page', () => {
  test('shows and counts alerts by group', async () => {
    const site = new Site();
    await site.post({ alertname: 'A', instance: 'one' }, { alertname: 'A', instance: 'two' }, { alertname: 'B' });
    const page = await site.page('/pages/alerts');
    expect(page).toContain('3 alerts in 2 groups.');
    expect(page).toMatch(/<h2>\s*default/);
    expect(page).toContain('instance=&quot;two&quot;');
  });

  test('accepts the matchers and receiver of notification links', async () => {
    const site = new Site();
    await site.post({ alertname: 'A', team: 'X' }, { alertname: 'A' }, { alertname: 'B' });
    expect(await site.page(`/pages/alerts?${filter('{alertname="A",team=""}')}`)).toContain('1 alert in 1 group.');
    expect(await site.page('/pages/alerts?receiver=team-Y')).toContain('1 alert in 1 group.');
  });

  test('shows silenced, inhibited and muted alerts on request, with the reason', async () => {
    const site = new Site();
    await site.post(
      { alertname: 'A' },
      { alertname: 'B', severity: 'critical' },
      { alertname: 'B', severity: 'warning' },
    );
    const id = await site.silence('alertname', 'A');
    expect(await site.page('/pages/alerts')).toContain('1 alert in 1 group.');
    expect(await site.page('/pages/alerts?silenced=true')).toContain(`<a href="#/silences/${id}">`);
    expect(await site.page('/pages/alerts?inhibited=true')).toContain('inhibited by B');
  });

  test('shows the absolute and relative start time', async () => {
    const site = new Site();
    await site.post({ alertname: 'A' });
    expect(await site.page('/pages/alerts')).toMatch(
      /<time datetime="[^"]+">2026-01-01 00:00:00 UTC<\/time> \(0 s ago\)/,
    );
  });

  test('notes hidden alerts and links to the full list', async () => {
    const site = new Site();
    await site.post({ alertname: 'A' });
    await site.silence('alertname', 'A');
    const page = await site.page('/pages/alerts?silenced=false&receiver=default');
    expect(page).toContain('No alerts.');
    const all = /href="#(\/alerts[^"]*)">Show all/.exec(page)?.[1]?.replaceAll('&amp;', '&') ?? '';
    const shown = await site.page(`/pages${all}`);
    expect(shown).toContain('1 alert in 1 group.');
    expect(shown).not.toContain('Show all');
  });

  test('escapes posted content', async () => {
    const site = new Site();
    await site.post({ alertname: EVIL, [EVIL]: EVIL });
    const page = await site.page('/pages/alerts');
    expect(page).not.toContain('<img');
    expect(page).not.toContain('href="javascript:');
    expect(page).toContain('&lt;img');
  });

  test('explains an invalid filter', async () => {
    const answer = await new Site().get(`/pages/alerts?${filter('{<b>')}`);
    expect(answer.status).toBe(400);
    expect(String(answer.body)).toMatch(/role="alert"[^<]*bad matcher format: &lt;b&gt;/);
    expect((await new Site().get('/pages/alerts?receiver=(')).body).toContain('failed to parse receiver param');
  });
});

describe('the silence pages', () => {
  test('list silences by state, each with a page and an Expire button', async () => {
    const site = new Site();
    await site.post({ alertname: 'A' });
    const id = await site.silence('alertname', 'A');
    expect(await site.page('/pages/silences')).toMatch(/active\s*<span class="count">1<\/span>/);
    const page = await site.page(`/pages/silences/${id}`, '/pages/silences/:id');
    expect(page).toContain(`data-expire="${id}"`);
    expect(page).toContain('1 alert matches now');
    expect(page).not.toContain('<img');
    await site.backend.expireSilence(id);
    expect(await site.page(`/pages/silences/${id}`, '/pages/silences/:id')).not.toContain('data-expire');
  });

  test('report an unknown silence', async () => {
    const target = '/pages/silences/3c1e7d4a-5a0b-4a44-8a4e-000000000000';
    expect((await new Site().get(target, '/pages/silences/:id')).status).toBe(404);
  });

  test('ask for matchers first, then preview them and ask for the rest', async () => {
    const site = new Site();
    await site.post({ alertname: 'A', instance: '"quoted"' });
    expect(await site.page('/pages/silences/new')).not.toContain('data-silence');
    const page = await site.page(`/pages/silences/new?${filter('{alertname="A",instance=~".*quoted.*"}')}`);
    const matchers = /data-silence="([^"]*)"/.exec(page)?.[1]?.replaceAll('&quot;', '"') ?? '';
    expect(JSON.parse(matchers)).toEqual([
      { name: 'alertname', value: 'A', isRegex: false, isEqual: true },
      { name: 'instance', value: '.*quoted.*', isRegex: true, isEqual: true },
    ]);
    expect(page).toContain('1 alert matches now');
  });

  test('have a label for every field', async () => {
    const page = await new Site().page(`/pages/silences/new?${filter('{alertname="A"}')}`);
    const fields = page.match(/<(?:input|select)\b/g)?.length;
    expect(page.match(/<label\b/g)).toHaveLength(fields ?? 0);
  });
});

describe('the status page', () => {
  test('shows the cluster, the version and the configuration', async () => {
    const page = await new Site().page('/pages/status');
    expect(page).toContain('127.0.0.1:9094');
    expect(page).toContain('receiver: default');
  });
});

describe('the shell', () => {
  test('neither loads nor allows external resources', async () => {
    const site = new Site();
    const shell = await site.get('/');
    expect(shell.headers?.['content-security-policy']).toMatch(/^default-src 'none'; script-src 'self'/);
    const links = [...String(shell.body).matchAll(/(?:src|href)="([^"]*)"/g)].map(([, address]) => address ?? '');
    expect(links.filter((address) => /^(?:\w+:|\/)/.test(address))).toEqual([]);
    for (const file of links.filter((address) => address.startsWith('assets/'))) {
      expect((await site.get(`/${file}`)).status).toBe(200);
    }
  });
});

describe('the html tag', () => {
  test('escapes strings, keeps markup and omits undefined', () => {
    expect(html`<p title="${`"'`}">${'<&>'}${html`<b>${1}</b>`}${undefined}${[html`x`, html`y`]}</p>`.text).toBe(
      '<p title="&quot;&#39;">&lt;&amp;&gt;<b>1</b>xy</p>',
    );
  });
});
