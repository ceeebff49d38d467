import { posix } from 'node:path';

import { expect, test } from '@jest/globals';

import { manualPage, renderPage } from '../../src/console/manual.ts';

const PAGES = new Set(['runbook.md', 'run/kafka.md']);

test('a heading has the anchor that a Git host gives it', () => {
  const html = renderPage('runbook.md', '# Run & book\n## Change `web.yml`, now\n## Lag\n## Lag', PAGES);
  expect(html.match(/(?<= id=")[^"]+/gu)).toEqual(['run--book', 'change-webyml-now', 'lag', 'lag-1']);
  expect(html).toContain('<title>Run &amp; book</title>');
});

test.each([
  ['../runbook.md#lag', true],
  ['#lag', true],
  ['https://prometheus.example/docs', true],
  ['../../deploy/prometheus/tandem.rules.yml', false],
  ['missing.md', false],
])('a link to %s stays a link: %s', (target, isLink) => {
  const html = renderPage('run/kafka.md', `[the text](${target})`, PAGES);
  expect(html).toContain(isLink ? `<a href="${target}">the text</a>` : '<span>the text</span>');
});

test('a page finds the console’s styles under any prefix', () => {
  expect(renderPage('run/kafka.md', '', PAGES)).toContain('href="../../console/app.css"');
});

test.each(['', 'run', 'missing.md', '../CHANGELOG.md', 'run/../runbook.md'])('"%s" is no page', async (path) => {
  expect(await manualPage(path)).toBeUndefined();
});

test('every link of the runbook leads to a page, and to a heading there', async () => {
  const links = (await manualPage('runbook.md'))?.match(/(?<=<a href=")[^"]*(?:\.md|#)[^"]*/gu) ?? [];
  const broken: string[] = [];
  for (const link of links) {
    const [path = '', anchor] = link.split('#');
    const page = await manualPage(path === '' ? 'runbook.md' : posix.normalize(path));
    if (page?.includes(anchor === undefined ? '<h1' : ` id="${anchor}"`) !== true) broken.push(link);
  }
  expect(links).not.toEqual([]);
  expect(broken).toEqual([]);
});
