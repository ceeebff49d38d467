import { describeMachine, delay, machineText, tempDir } from '@tandem/testing';

import { openBrowser } from '../../e2e/console/browser.ts';
import { summarize } from '../../harness/measure/statistics.ts';
import { table } from '../../harness/report/markdown.ts';
import type { Report } from '../../harness/report/report.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { type Click, type Element, LARGE_PAGES, type LargePage } from './pages.ts';

/** An open page asks for its data at least twice in this time. */
const WATCH_MS = 15_000;
const ANSWER_TIMEOUT_MS = 60_000;

interface PageTimes {
  readonly title: string;
  readonly clicks: readonly { readonly name: string; readonly ms: number }[];
  /** The longest that Tandem took to answer another request while the page was open. */
  readonly longestWaitMs: number;
}

/** Measures how soon the console answers clicks in a large installation, and how long it keeps other requests waiting. */
export async function measureClicks(): Promise<Report> {
  const pages: PageTimes[] = [];
  for (const page of LARGE_PAGES) pages.push(await measurePage(page));
  const rows = pages.map(({ title, clicks, longestWaitMs }) => {
    const { median, max } = summarize(clicks.map(({ ms }) => ms));
    const slowest = clicks.find(({ ms }) => ms === max)?.name;
    return [title, median.toFixed(0), `${max.toFixed(0)} (${slowest})`, longestWaitMs.toFixed(0)];
  });
  const blocks = [
    `\`npm run long -- console\` clicks through each page once in Chromium, and measures until the frame after the answer.
The wait is the slowest answer to \`/-/healthy\` in ${WATCH_MS / 1000} s with the page open. The aim for both is 200 ms.`,
    table(['', 'median click, ms', 'slowest click, ms', 'longest wait, ms'], rows),
    `Measured on ${new Date().toISOString().slice(0, 10)}: ${machineText(describeMachine())}.`,
  ];
  return { title: 'Console', blocks, result: pages };
}

async function measurePage({ title, address, loaded, clicks, launch }: LargePage): Promise<PageTimes> {
  const dir = tempDir('console-clicks');
  const ends: (() => unknown)[] = [];
  try {
    const tandem = await launch(dir.path, ends);
    ends.push(() => tandem.stop());
    const browser = await openBrowser(tandem.url);
    ends.unshift(() => browser.close());
    await browser.open(address);
    await browser.page.evaluate(`(async () => { ${waitFor(loaded)} })()`);
    const longestWaitMs = await longestAnswerMs(`${tandem.url}/-/healthy`);
    const times = [];
    for (const click of clicks) times.push({ name: click[0], ms: await browser.page.evaluate<number>(timed(click)) });
    return { title, clicks: times, longestWaitMs };
  } finally {
    await runAllSteps([...ends, () => dir.remove()]);
  }
}

async function longestAnswerMs(url: string): Promise<number> {
  let longestMs = 0;
  const endMs = performance.now() + WATCH_MS;
  while (performance.now() < endMs) {
    await delay(10);
    const beganMs = performance.now();
    await (await fetch(url)).text();
    longestMs = Math.max(longestMs, performance.now() - beganMs);
  }
  return longestMs;
}

/** Returns a script that measures the time from a click to the frame after its answer. */
function timed([, target, answer]: Click): string {
  return `(async () => {
    const began = performance.now();
    ${find(target, 'main a, main button')}.click();
    ${waitFor(answer)}
    await new Promise(requestAnimationFrame);
    return performance.now() - began;
  })()`;
}

function waitFor(element: Element): string {
  return `const deadline = performance.now() + ${ANSWER_TIMEOUT_MS};
    do {
      await new Promise(requestAnimationFrame);
      if (performance.now() > deadline) throw new Error('the page does not show ' + ${JSON.stringify(JSON.stringify(element))});
    } while (!${find(element, 'main')});`;
}

/** Returns an expression for the element. A text is looked for in the elements that `among` selects. */
function find(element: Element, among: string): string {
  if (typeof element === 'string') return `document.querySelector(${JSON.stringify(element)})`;
  return `[...document.querySelectorAll('${among}')].find((one) => one.textContent.includes(${JSON.stringify(element.text)}))`;
}
