import { readTopic } from '@tandem/admin/read-topic';
import { LogError, type LogRecord, type RecordReader, topicName } from '@tandem/log';
import { alertsClusterOf, memberRecord } from '@tandem/records';

/** Heartbeats come twice a second. The rest allows for a log whose clock differs. */
const RECENT_MS = 60_000;
const MEMBER_TIMEOUT_MS = 3000;

interface Member {
  /** The name of its alerts cluster. */
  readonly cluster: string;
  readonly apiUrl: string | null;
}

/** Lists the live instances of the alerts service. Of several alerts clusters it takes the first by name. */
export async function liveMembers(log: RecordReader, prefix: string, nowMs: number): Promise<readonly Member[]> {
  const latest = new Map<string, LogRecord>();
  const apply = (record: LogRecord): void => void latest.set(Buffer.from(record.key ?? []).toString(), record);
  try {
    await readTopic(log, { topic: topicName(prefix, 'members'), fromMs: nowMs - RECENT_MS, apply });
  } catch (error) {
    if (!(error instanceof LogError) || error.reason !== 'unknown-topic') throw error;
  }
  const newestMs = Math.max(...[...latest.values()].map(({ timestampMs }) => timestampMs));
  const live = [...latest]
    .filter(([, { value, timestampMs }]) => value !== null && timestampMs >= newestMs - MEMBER_TIMEOUT_MS)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([key, record]) => {
      const member = memberRecord.decode(record);
      return member.ok ? [{ cluster: alertsClusterOf(key), apiUrl: member.value.apiUrl }] : [];
    });
  return live.filter(({ cluster }) => cluster === live[0]?.cluster);
}
