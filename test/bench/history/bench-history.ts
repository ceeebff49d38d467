import { join } from 'node:path';

import { openEmbeddedLog } from '@tandem/log/embedded';
import { topicName, topicSettings } from '@tandem/log';
import { launchAlerts, tempDir } from '@tandem/testing';

import { describeEnvironment } from '../measure/environment.ts';
import { decisionsOf, recordsOf, type MonthShape } from './month.ts';
import { type HistoryResult } from './result.ts';
import { measureStart } from './start.ts';

const PREFIX = 'tandem.';
const CONFIG = 'route: { receiver: team }\nreceivers: [{ name: team }]\n';

/** A month of 1000 continuously firing groups, with the default number of partitions. */
const MONTH: MonthShape = { days: 30, groups: 1000, alertsOfGroup: 10, replacedADay: 1, partitions: 8 };

/** Measures the startup and query times of `tandem alerts` with an empty log and with a month of decisions. */
export async function benchHistory(report: (line: string) => void): Promise<HistoryResult> {
  const starts: HistoryResult['starts'][number][] = [];
  for (const decisions of [0, decisionsOf(MONTH)]) {
    const folder = tempDir('bench-history');
    try {
      const bytes = decisions === 0 ? 0 : await write(MONTH, join(folder.path, 'data', 'log'));
      report(`${decisions} decisions written, ${(bytes / 2 ** 20).toFixed(0)} MiB`);
      const start = await measureStart(() => launchAlerts({ dir: folder.path, config: CONFIG }));
      starts.push({ decisions, bytes, ...start });
      report(JSON.stringify(start));
    } finally {
      await folder.remove();
    }
  }
  return {
    benchmark: 'history',
    environment: { ...(await describeEnvironment()), pinned: false },
    shape: MONTH,
    starts,
  };
}

/** Returns the size of the records in bytes. */
async function write(shape: MonthShape, path: string): Promise<number> {
  const log = await openEmbeddedLog({ path });
  let bytes = 0;
  try {
    await log.createTopics(topicSettings({ prefix: PREFIX, partitions: shape.partitions }));
    for (const batch of recordsOf(shape, Date.now(), topicName(PREFIX, 'notifications'))) {
      await log.append(batch);
      for (const { value } of batch) bytes += value?.length ?? 0;
    }
  } finally {
    await log.close();
  }
  return bytes;
}
