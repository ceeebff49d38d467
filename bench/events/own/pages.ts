import type { IncomingMessage, ServerResponse } from 'node:http';

import { LoopbackServer, readBody } from '@tandem/system-tests/harness/servers/loopback-server';

import { PROBE } from '../../alerting/rule-files.ts';

/** The probe is scraped and evaluated this often. Its value is the time of the scrape in seconds. */
export const PROBE_INTERVAL_MS = 5000;
/** A failure that lasts this long is missed if none of its scrapes pages. */
export const FAILURE_MS = 25_000;

/** Returns a group in which every scrape of the probe pages. Its versions differ in another rule. */
export function pagesGroup(version: number): object {
  const rules = [
    { record: 'bench:edited', expr: `max_over_time(${PROBE.metric}[10m]) + ${version}` },
    { alert: PROBE.alert, expr: PROBE.metric, labels: { scrape: '{{ printf "%.0f" $value }}' } },
  ];
  return { name: 'pages', interval: `${PROBE_INTERVAL_MS}ms`, rules };
}

/** Stands in for an Alertmanager, and notes which scrapes of each cluster have paged. */
export class Pages extends LoopbackServer {
  readonly #scrapesMs = new Map<string, Set<number>>();

  /** Notes a firing alert. */
  see(cluster: string, scrapeMs: number): void {
    this.#scrapesMs.getOrInsertComputed(cluster, () => new Set<number>()).add(scrapeMs);
  }

  /** Returns the time of the newest scrape that has paged (Unix ms), or −∞. */
  newestMs(cluster: string): number {
    return Math.max(...(this.#scrapesMs.get(cluster) ?? []));
  }

  /** Counts the failures that would not have paged, if one followed the other from a time up to the newest page. */
  missed(cluster: string, fromMs: number): number {
    const times = [...(this.#scrapesMs.get(cluster) ?? [])].filter((timeMs) => timeMs >= fromMs).sort((a, b) => a - b);
    const unpagedMs = times.slice(1).map((timeMs, index) => timeMs - (times[index] ?? timeMs) - PROBE_INTERVAL_MS);
    return unpagedMs.reduce((sum, ms) => sum + Math.floor(ms / FAILURE_MS), 0);
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const alerts = JSON.parse((await readBody(request)).toString()) as {
      readonly labels: Readonly<Record<string, string>>;
      readonly endsAt: string;
    }[];
    for (const { labels, endsAt } of alerts) {
      const { alertname, cluster = '', scrape } = labels;
      if (alertname === PROBE.alert && Date.parse(endsAt) > Date.now()) this.see(cluster, 1000 * Number(scrape));
    }
    response.writeHead(200).end();
  }
}
