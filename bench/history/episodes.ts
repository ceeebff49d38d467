import { join } from 'node:path';

import { type OutgoingRecord, storeFirstLayout, topicName, topicSettings } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { alertsKey, episodeRecord } from '@tandem/records';
import { anonymousMemoryOf, MIB } from '@tandem/system-tests/harness/measure/process-usage';
import { summarize } from '@tandem/system-tests/harness/measure/statistics';
import { table } from '@tandem/system-tests/harness/report/markdown';
import { launchAlerts, tempDir, Webhook } from '@tandem/testing';

const EPISODES = 1_000_000;
const ALERTS = 100_000;
const NAMES = 200;
const DAYS = 89;
const BATCH = 5000;
const REPETITIONS = 5;
const PREFIX = 'tandem.';

const SEARCHES = [
  ['the latest episodes', ''],
  ['one name', `?filter=${encodeURIComponent('alertname="Alert7"')}`],
  ['one pod', `?filter=${encodeURIComponent('pod="app-77"')}`],
  ['a pattern that matches nothing', `?filter=${encodeURIComponent('pod=~".*none.*"')}`],
  ['the noisiest of a week', '/noisiest'],
] as const;

/** Measures searches in a million episodes, and the delay of a page that is posted during each. Returns Markdown. */
export async function benchEpisodes(): Promise<string> {
  const folder = tempDir('bench-episodes');
  const webhook = await Webhook.start();
  try {
    await writeEpisodes(join(folder.path, 'data', 'log'));
    const receivers = [{ name: 'team', webhook_configs: [{ url: webhook.url }] }];
    const config = JSON.stringify({ route: { receiver: 'team', group_by: ['...'], group_wait: '0s' }, receivers });
    const beganMs = performance.now();
    const { url, process } = await launchAlerts({ dir: folder.path, config });
    try {
      const search = async (query: string): Promise<{ complete: boolean; trimmed: readonly string[] }> =>
        (await fetch(`${url}/api/v2/tandem/history${query}`)).json() as never;
      await process.waitFor(async () => (await search('?fingerprint=0')).complete, {
        what: 'the history',
        timeoutMs: 600_000,
      });
      const readSeconds = (performance.now() - beganMs) / 1000;
      let pages = 0;
      const page = async (): Promise<void> => {
        const alertname = `Page${pages++}`;
        const body = JSON.stringify([{ labels: { alertname } }]);
        await fetch(`${url}/api/v2/alerts`, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
        await webhook.waitForDeliveries(alertname, 1);
      };
      const rows = [['no search', ...(await measure(() => Promise.resolve(), page))]];
      for (const [what, query] of SEARCHES) rows.push([what, ...(await measure(() => search(query), page))]);
      if ((await search('')).trimmed.length > 0) throw new Error('the history has not held all episodes');
      const memory = ((await anonymousMemoryOf(process.pid)) / MIB).toFixed(0);
      const [, bytes] =
        /^tandem_alerts_history_bytes (\S+)$/mu.exec(await (await fetch(`${url}/metrics`)).text()) ?? [];
      return [
        `${EPISODES} episodes of ${ALERTS} alerts are read in ${readSeconds.toFixed(1)} s. They take ${(Number(bytes) / MIB).toFixed(0)} MiB by the history's estimate, and the process has ${memory} MiB.`,
        table(['search', 'median ms', 'longest ms', 'longest page beside it, ms'], rows),
      ].join('\n\n');
    } finally {
      await process.stop();
    }
  } finally {
    await webhook.stop();
    await folder.remove();
  }
}

async function measure(search: () => Promise<unknown>, page: () => Promise<void>): Promise<readonly string[]> {
  const timeOf = async (work: () => Promise<unknown>): Promise<number> => {
    const beganMs = performance.now();
    await work();
    return performance.now() - beganMs;
  };
  const rounds: (readonly [number, number])[] = [];
  for (let n = 0; n < REPETITIONS; n++) rounds.push(await Promise.all([timeOf(search), timeOf(page)]));
  const { median, max } = summarize(rounds.map(([searchMs]) => searchMs));
  return [median, max, Math.max(...rounds.map(([, pageMs]) => pageMs))].map((ms) => ms.toFixed(0));
}

async function writeEpisodes(path: string): Promise<void> {
  const log = await openEmbeddedLog({ path });
  const fromMs = Date.now() - DAYS * 86_400_000;
  try {
    const settings = topicSettings({ prefix: PREFIX, partitions: 8 });
    await storeFirstLayout(log, settings, { prefix: PREFIX });
    await log.createTopics(settings);
    for (let first = 0; first < EPISODES; first += BATCH) {
      await log.append(Array.from({ length: BATCH }, (_, n) => recordsOf(first + n, fromMs)).flat());
    }
  } finally {
    await log.close();
  }
}

/** Returns what one instance writes about an episode: its start, who was told, and its end. */
function recordsOf(episode: number, fromMs: number): readonly OutgoingRecord[] {
  const alert = episode % ALERTS;
  const place = { cluster: 'prod-eu', namespace: `team-${alert % 30}`, pod: `app-${alert}`, job: 'kube-state-metrics' };
  const labels = { alertname: `Alert${alert % NAMES}`, severity: 'warning', ...place };
  const startsAtMs = fromMs + Math.floor((episode / EPISODES) * DAYS * 86_400_000);
  const begun = {
    labels,
    summary: 'The pod is restarting too often.',
    startsAtMs,
    endsAtMs: null,
    seenAtMs: startsAtMs,
  };
  const endsAtMs = startsAtMs + 600_000;
  const key = alertsKey('', alert.toString(16).padStart(16, '0'));
  return [
    { ...begun, facts: [] },
    { ...begun, facts: [{ kind: 'told', who: place.namespace, comment: '' }] },
    { ...begun, endsAtMs, seenAtMs: endsAtMs, facts: [] },
  ].map((news) => ({
    topic: topicName(PREFIX, 'notifications'),
    partition: alert % 8,
    key,
    ...episodeRecord.encode(news),
  }));
}
