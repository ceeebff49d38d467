import type { IncomingMessage, ServerResponse } from 'node:http';

import { expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import { kafka, launchTandem, redis, untilPasses } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { decodeBody } from '../../harness/data/decode-body.ts';
import { postOrThrow } from '../../harness/load/write-request.ts';
import { LoopbackServer, readBody } from '../../harness/servers/loopback-server.ts';
import { EMBEDDED, KafkaAndRedis } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';

const TEAMS = Array.from({ length: 80 }, (_, at) => `a-team-with-a-long-namespace-${at}`);
const THROTTLED = TEAMS.slice(0, 3);
const SCRAPES = 20;

/**
 * A remote-write server that keeps the samples which forward sends it, by tenant, as the text `namespace value`. It
 * ignores a sample that is not newer than the last one of its tenant.
 */
class TenantStore extends LoopbackServer {
  readonly stored: Record<string, string[]> = {};
  readonly #newestMs = new Map<string, number>();
  throttled: readonly string[] = [];

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const tenant = String(request.headers['x-scope-orgid']);
    const series = decodeBody('v1', await readBody(request));
    const isThrottled = this.throttled.includes(tenant);
    for (const { labels, samples } of isThrottled ? [] : series) {
      for (const { timestampMs, value } of samples) {
        if (timestampMs <= (this.#newestMs.get(tenant) ?? 0)) continue;
        this.#newestMs.set(tenant, timestampMs);
        (this.stored[tenant] ??= []).push(`${labels['namespace']} ${value}`);
      }
    }
    response.writeHead(isThrottled ? 429 : 204).end();
  }
}

function scrapeOf(value: number, timestampMs: number): Uint8Array {
  const series = TEAMS.map((namespace) => {
    const labels = Object.entries({ __name__: 'load', __replica__: 'a', cluster: 'prod', namespace });
    return { labels: labels.map(([name, text]) => ({ name, value: text })), samples: [{ value, timestampMs }] };
  });
  return compress(encode('v1', series));
}

const describeWith = await requires(kafka, redis);

describeWith('a target that takes the tenant from a label', () => {
  test.each([
    ['the embedded log', () => EMBEDDED.open()],
    ['Kafka', async () => (await KafkaAndRedis.shared()).open()],
  ])('on %s, each tenant gets its samples in order, across throttling of others and kill -9', async (_, open) => {
    const backend = await open();
    const store = await new TenantStore().start();
    const target = {
      url: store.writeUrl,
      tenant_header: 'X-Scope-OrgID',
      tenant_from: { label: 'namespace' },
      queue_config: { max_backoff: '500ms' },
    };
    const config = `${backend.config}\nforward: ${JSON.stringify({ targets: [target] })}`;
    const tandem = await launchTandem({ command: 'up', config, dir: backend.dir });
    const startMs = Date.now() - 1000 * SCRAPES;
    let sent = 0;
    const sendUntil = async (count: number): Promise<void> => {
      for (; sent < count; sent++)
        await postOrThrow(`${tandem.url}/api/v1/write`, scrapeOf(sent, startMs + 1000 * sent));
    };
    const untilStored = (teams: readonly string[]): Promise<void> => {
      const all = teams.map((team) => [team, Array.from({ length: sent }, (_, value) => `${team} ${value}`)]);
      return untilPasses(`${sent} scrapes`, () => expect(store.stored).toEqual(Object.fromEntries(all)));
    };
    try {
      store.throttled = THROTTLED;
      await sendUntil(SCRAPES / 2);
      await untilStored(TEAMS.slice(THROTTLED.length));
      await sendUntil(SCRAPES - 5);
      await tandem.process.kill();
      await tandem.process.start();
      await sendUntil(SCRAPES);
      await untilStored(TEAMS.slice(THROTTLED.length));
      store.throttled = [];
      await untilStored(TEAMS);
    } finally {
      await runAllSteps([() => tandem.stop(), () => store.stop(), () => backend.remove()]);
    }
  });
});
