import { describe, expect, test } from '@jest/globals';

import { topicName, TOPICS, topicSettings } from '../src/index.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const all = (more = {}): Map<string, ReturnType<typeof topicSettings>[number]> =>
  new Map(topicSettings({ prefix: 'tandem.', partitions: 12, ...more }).map((one) => [one.name, one]));

describe('the topics', () => {
  test('all get the prefix, the partition count and a 1 MiB record limit', () => {
    const names = Object.keys(TOPICS)
      .filter((id) => id !== 'rule-sets')
      .map((id) => `tandem.${id}`);
    expect([...all().keys()]).toEqual(names);
    for (const one of all().values()) expect(one).toMatchObject({ partitions: 12, maxRecordBytes: 1_048_576 });
    expect(topicName('other-', 'samples')).toBe('other-samples');
  });

  test('are either compacted or kept for a time', () => {
    for (const one of all().values()) {
      expect(one.retentionMs === undefined).toBe(one.policy === 'compact');
    }
    const compacted = [...all().values()].filter((one) => one.policy === 'compact').map((one) => one.name);
    expect(compacted.sort()).toEqual(
      [
        'aggregate-forms',
        'alerts',
        'clusters',
        'instances',
        'layout',
        'members',
        'nflog',
        'silences',
        'window-index',
        'windows',
      ].map((id) => `tandem.${id}`),
    );
  });

  test('that hold samples are retained for six hours by default', () => {
    for (const id of ['samples', 'deduped', 'partials', 'rollups']) {
      expect(all().get(`tandem.${id}`)?.retentionMs).toBe(6 * HOUR);
      expect(all({ samplesRetentionMs: HOUR }).get(`tandem.${id}`)?.retentionMs).toBe(HOUR);
    }
  });

  test('for elections and commands always outlive the samples', () => {
    expect(all().get('tandem.elections')?.retentionMs).toBe(30 * DAY);
    for (const id of ['elections', 'commands']) {
      expect(all({ samplesRetentionMs: 60 * DAY }).get(`tandem.${id}`)?.retentionMs).toBe(61 * DAY);
    }
  });

  test('have a size limit and replication factor only if configured', () => {
    expect(all().get('tandem.samples')).not.toHaveProperty('retentionBytes');
    expect(all().get('tandem.samples')).not.toHaveProperty('replicationFactor');
    const chosen = all({ samplesRetentionBytes: 1e9, replicationFactor: 3 });
    expect(chosen.get('tandem.samples')).toMatchObject({ retentionBytes: 1e9, replicationFactor: 3 });
    expect(chosen.get('tandem.alerts')).not.toHaveProperty('retentionBytes');
  });
});
