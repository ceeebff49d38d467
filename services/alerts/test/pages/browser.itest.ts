import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { HttpServer } from '@tandem/runtime/server';
import { acquireBinary, program, tempDir } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';
import { type BrowserContext, chromium, type Page } from 'playwright-core';

import { CONFIG } from '../api/config.ts';
import { serve, TestBackend } from '../api/test-backend.ts';

const CHROMIUM = { binary: 'chromium', debianPackage: 'chromium' };
const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
/** Tests run as root in containers, which rules out the sandbox. The browser must contact only loopback. */
const FLAGS = ['--no-sandbox', '--disable-gpu', '--disable-background-networking', '--disable-component-update'];
const LONG = 'x'.repeat(300);
const SIZES = { desktop: { width: 1280, height: 900 }, phone: { width: 360, height: 740 } };

const describeWithChromium = await requires(program(CHROMIUM));

describeWithChromium('the pages in a browser', () => {
  const folder = tempDir('alerts-pages');
  const backend = new TestBackend(CONFIG);
  let server: HttpServer;
  let browser: BrowserContext;
  let page: Page;
  const problems: string[] = [];

  beforeAll(async () => {
    server = await serve(backend);
    browser = await chromium.launchPersistentContext(folder.path, {
      executablePath: await acquireBinary(CHROMIUM),
      headless: true,
      args: FLAGS,
    });
    page = await browser.newPage();
    page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
    page.on('pageerror', ({ message }) => problems.push(message));
    await backend.putAlerts(
      [
        { alertname: 'Down', instance: 'one' },
        { alertname: LONG, [`label_${LONG}`]: LONG },
      ].map((labels) => ({
        labels: new Map(Object.entries(labels)),
        generatorUrl: 'http://prometheus.example.org/graph',
        annotations: new Map([
          ['summary', LONG],
          ['runbook', `https://example.org/${LONG}`],
        ]),
      })),
    );
    await backend.setSilence(undefined, {
      matcherSets: [[{ type: '=', name: 'alertname', value: LONG }]],
      endsAtMs: Date.now() + 3_600_000,
      createdBy: LONG,
      comment: LONG,
      annotations: new Map(),
    });
  });
  afterAll(async () => {
    await browser.close();
    await server.stop();
    await folder.remove();
  });

  async function open(place: string): Promise<void> {
    await page.goto('about:blank');
    await page.goto(`${server.url}/#${place}`);
    await page.waitForSelector('main[aria-busy=false]');
  }

  const places = [
    '/alerts?silenced=true',
    '/alerts?receiver=nobody',
    '/silences',
    '/silences/new?filter=a%3Db',
    '/status',
  ];
  const looks = places.flatMap((place) =>
    (['desktop', 'phone'] as const).flatMap((size) =>
      (['light', 'dark'] as const).map((colorScheme) => ({ place, size, colorScheme })),
    ),
  );
  test.each(looks)('$place fits a $size and is accessible ($colorScheme)', async (look) => {
    await page.setViewportSize(SIZES[look.size]);
    await page.emulateMedia({ colorScheme: look.colorScheme });
    await open(look.place);
    const beyond = 'document.documentElement.scrollWidth - document.documentElement.clientWidth';
    expect(await page.evaluate(beyond)).toBe(0);
    await page.evaluate(AXE);
    const found = 'axe.run().then(({ violations }) => violations.map(({ id, nodes }) => [id, nodes[0].html]))';
    expect(await page.evaluate(found)).toEqual([]);
  });

  test('an alert can be silenced from the list, and the silence expired', async () => {
    await open('/alerts');
    await page.locator('li', { hasText: 'Down' }).getByRole('link', { name: 'silence' }).click();
    await page.getByLabel('Creator').fill('kim');
    await page.getByLabel('Comment').fill('known');
    await page.getByRole('button', { name: 'Create' }).click();
    await page.getByRole('heading', { name: 'Silence active' }).waitFor();
    expect([...backend.silences()].map(({ comment }) => comment)).toContain('known');
    await page.getByRole('button', { name: 'Expire' }).click();
    await page.getByRole('heading', { name: 'Silence expired' }).waitFor();
  });

  test('there are no content security policy violations or script errors', () => {
    expect(problems).toEqual([]);
  });
});
