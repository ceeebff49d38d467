import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

import { acquireBinary, program, tempDir } from '@tandem/testing';
import { chromium, type Page } from 'playwright-core';

/** This is Chromium without its windows and toolbars, which would take half of its CPU. */
const CHROMIUM = { binary: 'chromium-headless-shell', debianPackage: 'chromium-headless-shell' };
/** The requirement of every test that opens a browser. */
export const browserProgram = program(CHROMIUM);

/** The browser must contact only loopback. */
const FLAGS = ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update'];
const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const SCREENSHOTS = process.env['CONSOLE_SCREENSHOTS'];
const DESKTOP = { width: 1280, height: 900 };
export const PHONE = { width: 360, height: 740 };
/** It is never UTC, so a time that is left as the server wrote it stands out. */
const TIME_ZONE = 'Asia/Tokyo';
const UTC_TIME = /\d\d:\d\d:\d\d(?:\.\d+)?Z|\bUTC\b/gu;

/** A label value that would run a script, close its element or break the layout if it were not treated as text. */
export const HOSTILE = `"'><img src=x onerror=alert(1)><script>alert(1)</script>\u202e/../%zz#?&${'w'.repeat(120)}`;

export interface ConsoleBrowser {
  readonly page: Page;
  /** Script errors, dialogs, violations of the content security policy and requests to other hosts so far. */
  readonly problems: readonly string[];
  /** Loads an address such as `#/pairs`, and waits until its views have results. */
  open(address: string): Promise<void>;
  /**
   * Lists the page's times in UTC, and axe's findings and sideways overflow on a desktop and a phone in both themes.
   * With a name, it also saves screenshots in the folder that `CONSOLE_SCREENSHOTS` names, if that is set.
   */
  flaws(name?: string): Promise<readonly string[]>;
  close(): Promise<void>;
}

export async function openBrowser(
  url: string,
  httpCredentials?: { username: string; password: string },
): Promise<ConsoleBrowser> {
  const folder = tempDir('browser');
  const executablePath = await acquireBinary(CHROMIUM);
  const options = { executablePath, args: FLAGS, viewport: DESKTOP, reducedMotion: 'reduce' as const };
  const context = await chromium.launchPersistentContext(folder.path, {
    ...options,
    timezoneId: TIME_ZONE,
    ...(httpCredentials && { httpCredentials }),
  });
  context.setDefaultTimeout(90_000);
  const page = context.pages()[0] ?? (await context.newPage());
  const problems: string[] = [];
  page.on('pageerror', ({ message }) => problems.push(message));
  page.on('dialog', (dialog) => void dialog.dismiss().then(() => problems.push(`dialog: ${dialog.message()}`)));
  page.on('console', (message) => message.text().includes('Content Security Policy') && problems.push(message.text()));
  page.on('request', (request) => !request.url().startsWith(url) && problems.push(`request: ${request.url()}`));
  return {
    page,
    problems,
    async open(address) {
      await page.goto('about:blank');
      await page.goto(`${url}/${address}`);
      await page.waitForSelector('main:has(h1):not(:has([aria-busy=true]))');
    },
    flaws: (name) => flawsOf(page, name),
    async close() {
      await context.close();
      await folder.remove();
    },
  };
}

async function flawsOf(page: Page, name: string | undefined): Promise<readonly string[]> {
  await page.evaluate(AXE);
  const findings = 'axe.run().then(({ violations }) => violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`))';
  const texts = `[document.body.innerText, ...[...document.querySelectorAll('input, time')].map((one) => one.value ?? one.title)]`;
  const shown = (await page.evaluate<string[]>(texts)).join('\n');
  const flaws = Array.from(shown.matchAll(UTC_TIME), ([time]) => `a time in another zone: ${time}`);
  for (const size of [PHONE, DESKTOP]) {
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.setViewportSize(size);
      await page.emulateMedia({ colorScheme });
      if (SCREENSHOTS !== undefined && name !== undefined) {
        await page.screenshot({ path: join(SCREENSHOTS, `${name}-${size.width}-${colorScheme}.png`) });
      }
      const overflow = await page.evaluate<number>('document.documentElement.scrollWidth - innerWidth');
      const found = [
        ...(await page.evaluate<string[]>(findings)),
        ...(overflow > 0 ? [`${overflow} px too wide`] : []),
      ];
      flaws.push(...found.map((flaw) => `${size.width} px, ${colorScheme}: ${flaw}`));
    }
  }
  return flaws;
}
