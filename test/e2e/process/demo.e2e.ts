import { afterEach, describe, expect, test } from '@jest/globals';
import {
  LaunchedProcess,
  runTandem,
  STOP_TIMEOUT_MS,
  TANDEM,
  until,
  untilPasses,
  withoutTestVariables,
} from '@tandem/testing';

let demo: LaunchedProcess | undefined;
afterEach(() => demo?.stop());

function launch(...flags: readonly string[]): Promise<LaunchedProcess> {
  const options = { env: withoutTestVariables(), stopTimeoutMs: STOP_TIMEOUT_MS };
  demo = new LaunchedProcess({ name: 'demo', command: process.execPath, args: [TANDEM, 'demo', ...flags], ...options });
  return demo.start();
}

describe('tandem demo', () => {
  test('exits with 0 and reports standby copies, no loss, no duplicates, the rule and one notification', async () => {
    const { exit, output } = await runTandem(['demo']);
    expect(output).toMatch(/Open the console.*"a" is elected.*#\/pairs.*killed "a".*"b" is elected/su);
    expect(output).toMatch(/Ann has acknowledged the alert.*#\/alerts\/[\da-f]{16}.*#\/history/su);
    expect(output).toMatch(/acknowledged += delivered +\+ standby .*\+ lost$/m);
    expect(output).toMatch(/^ +a(?: +[1-9]\d*){3}[ \d]* 0$/m);
    expect(output).toMatch(/^ +b(?: +[1-9]\d*){3}[ \d]* 0$/m);
    expect(output).toContain('twice: 0, out of order: 0');
    expect(output).toMatch(/results of the rule: [1-9]\d*, notifications: 1$/m);
    expect(output).not.toMatch(/^ +(?:NO|!) /m);
    expect(output).not.toContain('level=info');
    expect(exit).toEqual({ code: 0, signal: null });
  });

  test('with --keep serves the console on loopback, stays green through four more failovers, and gives the verdict at Ctrl-C', async () => {
    const running = await launch('--keep');
    const [, url = ''] = await running.waitForLine(/Open the console: (http:\/\/127\.0\.0\.1:\d+\/)/u);
    await running.waitForLine(/running on/u);
    // More than three automatic failovers would count as flapping.
    await until(() => running.output.text.split('handed over').length > 4, { what: 'four handovers' });
    // On a busy machine a replica can be late for a moment, whereas flapping lasts for half an hour.
    await untilPasses('a green overview', async () => {
      const overview: unknown = await (await fetch(`${url}api/v1/console/views/overview`)).json();
      expect(overview).toMatchObject({ verdict: { health: 'ok' }, findings: [] });
    });
    expect(await (await fetch(url)).text()).toContain('console/app.js');
    expect(await (await fetch(`${url}api/v1/console/views/rules`)).json()).toMatchObject({
      rules: [
        { state: 'firing', alerting: { alerts: [{ labels: [['cluster', 'demo']] }] } },
        { state: 'ok', seriesIn: 150, seriesOut: 1 },
      ],
    });
    const labels = { alertname: 'CheckoutIsBusy', cluster: 'demo', severity: 'warning' };
    const annotations = { summary: 'The checkout of demo gets 10 requests a second.' };
    expect(await (await fetch(`${url}api/v1/alerts`)).json()).toMatchObject({
      data: { alerts: [{ labels, annotations, state: 'firing' }] },
    });
    const sent = (await (await fetch(`${url}api/v2/alerts`)).json()) as readonly { readonly generatorURL: string }[];
    expect(sent).toMatchObject([{ labels, annotations }]);
    const [, question = ''] = sent[0]?.generatorURL.split(`${url}#/rules/why?`) ?? [];
    const why: unknown = await (await fetch(`${url}api/v1/console/views/whyAlert?${question}`)).json();
    expect(why).toMatchObject({
      cause: 'told',
      alert: { value: '10' },
      suppliers: expect.arrayContaining([expect.objectContaining({ cluster: 'demo', replica: 'a' })]),
    });
    running.signal('SIGINT');
    await running.waitForLine(/failovers: (?:[5-9]|\d\d+),/u);
    expect(await running.exited).toEqual({ code: 0, signal: null });
  });

  test('exits with 130 if it is interrupted during the tour', async () => {
    const running = await launch();
    await running.waitForLine(/starting replica "a"/u);
    running.signal('SIGINT');
    expect(await running.exited).toEqual({ code: 130, signal: null });
  });
});
