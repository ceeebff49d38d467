/* oxlint-disable jest/expect-expect -- the functions that both stacks share have the assertions */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { laneEngine, prometheus3, until, untilPasses, victoriaMetrics } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { getJson } from '../../harness/stage/query.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import {
  ComposeStack,
  expectAddressesAnswer,
  expectOneAlert,
  expectOneCopy,
  expectRollUp,
  expectTakeover,
  type Failover,
  post,
  REPLICA_URLS,
  SCRAPE_INTERVAL_MS,
  scrapeTimes,
  stopElected,
  storedTimes,
} from './compose-stack.ts';
import { docker, inspect } from './docker.ts';

const describeWith = await requires(laneEngine, prometheus3, victoriaMetrics);
const TANDEMS = ['ingest', 'dedup', 'rollup', 'forward', 'console', 'alerts-1', 'alerts-2'];
const DEDUP_URL = 'http://127.0.0.1:9462';
const ALERTS_URLS = { a: 'http://127.0.0.1:9093', b: 'http://127.0.0.1:9094' };
const PROXY_URL = 'http://127.0.0.1:3000';
/** No test stops it. */
const INSTANCE = 'ingest:9461';
const UP_TIMEOUT_MS = 600_000;

function containerOf(service: string): string {
  return `tandem-full-${service}-1`;
}

/** The servers in Grafana's place answer with their host name. */
async function askProxy(): Promise<Set<string>> {
  const answers = new Set<string>();
  for (let count = 0; count < 4; count++) {
    const response = await fetch(PROXY_URL);
    expect(response.status).toBe(200);
    answers.add(await response.text());
  }
  return answers;
}

describeWith('the full Compose stack', () => {
  const stack = new ComposeStack('full');
  let failover: Failover;

  async function stopInTime(service: string): Promise<void> {
    await stack.compose('stop', service);
    const code = await inspect(containerOf(service), '{{.State.ExitCode}}');
    if (code === '0') return;
    throw new Error(`${service} ended with ${code}:\n${await stack.compose('logs', '--tail=30', service)}`);
  }

  beforeAll(() => stack.up(), UP_TIMEOUT_MS);
  afterAll(() => stack.compose('down', '--volumes', '--timeout=0'));

  test('answers at the addresses in its README', () => expectAddressesAnswer(stack));

  test('stores one copy of what the pair scrapes', () => expectOneCopy(TANDEMS.length));

  test("has Tandem's health check pass in every service", async () => {
    await untilPasses('healthy services', async () => {
      const states = await docker('inspect', '--format={{.State.Health.Status}}', ...TANDEMS.map(containerOf));
      expect(states).toBe('healthy\n'.repeat(TANDEMS.length));
    });
  });

  test("merges the pair's alerts", () => expectOneAlert(ALERTS_URLS, ['alerts-1:9093', 'alerts-2:9093']));

  // The failover takes 30 s, which the next tests use.
  test('lets the elected replica be stopped', async () => {
    failover = await stopElected(stack, DEDUP_URL, INSTANCE);
  });

  test('has the same alerts and silences in alerts-2 when alerts-1 stops', async () => {
    await post(`${ALERTS_URLS.a}/api/v2/silences`, {
      matchers: [{ name: 'alertname', value: 'Example', isRegex: false }],
      startsAt: new Date().toISOString(),
      endsAt: new Date(Date.now() + 3_600_000).toISOString(),
      createdBy: 'test',
      comment: 'made in alerts-1',
    });
    await stopInTime('alerts-1');
    await untilPasses('a silenced alert', async () => {
      const alerts = await getJson(`${ALERTS_URLS.b}/api/v2/alerts?filter=alertname=Example`);
      expect(alerts).toMatchObject([{ status: { state: 'suppressed' } }]);
    });
  });

  test("reaches PostgreSQL with Grafana's settings, and from none of Tandem's containers", async () => {
    const url = 'postgres://$GF_DATABASE_USER:$GF_DATABASE_PASSWORD@$GF_DATABASE_HOST/$GF_DATABASE_NAME';
    const query = `psql "${url}" -Atc 'select current_database()'`;
    expect(await stack.compose('exec', '-T', 'grafana-2', 'sh', '-c', query)).toBe('grafana\n');
    const networks = (service: string) =>
      inspect(containerOf(service), '{{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}');
    expect(await networks('postgres')).toBe('tandem-full_database');
    expect(await networks('console')).toBe('tandem-full_default');
  });

  test('has the proxy use both backends, and fail no request when grafana-1 stops', async () => {
    await until(async () => (await askProxy()).size === 2, { what: 'both backends', intervalMs: 500 });
    await stack.stop('grafana-1');
    const hostName = await inspect(containerOf('grafana-2'), '{{.Config.Hostname}}');
    expect([...(await askProxy())]).toEqual([expect.stringContaining(hostName)]);
  });

  test('has no gap after the elected replica has stopped', () => expectTakeover(failover, DEDUP_URL, INSTANCE));

  test('stores the roll-up', expectRollUp);

  test.each(['dedup', 'forward', 'victoria'])('keeps samples in Kafka until %s is back', async (service) => {
    await (TANDEMS.includes(service) ? stopInTime(service) : stack.stop(service));
    const stoppedMs = Date.now();
    const sentMs = async () =>
      1000 *
      (await metric(REPLICA_URLS[failover.survivor], 'prometheus_remote_storage_queue_highest_sent_timestamp_seconds'));
    const what = 'ingest to take a scrape meanwhile';
    await until(async () => (await sentMs()) > stoppedMs + SCRAPE_INTERVAL_MS, { what, intervalMs: 500 });
    const meanwhile = (await scrapeTimes(failover.survivor, INSTANCE)).filter((timeMs) => timeMs > stoppedMs);
    expect(meanwhile).not.toEqual([]);
    await stack.compose('start', service);
    await untilPasses('those scrapes in the store', async () => {
      expect(await storedTimes(INSTANCE)).toEqual(expect.arrayContaining(meanwhile));
    });
  });

  test("stops Tandem's other services on SIGTERM before the engine has to kill them", async () => {
    for (const service of ['console', 'ingest', 'rollup']) await stopInTime(service);
  });
});
