import { describe, expect, test } from '@jest/globals';
import { ROOT } from '@tandem/testing';

import { oldSurface } from './fixtures.ts';
import { OLD_COMMITS } from './old-build.ts';
import { everyKey, promisedBy, referenceOf, surfaceOf, withdrawn } from './surface.ts';

const pages = [...referenceOf(ROOT), everyKey()];

const today = surfaceOf(pages);

describe.each(OLD_COMMITS)('what %s offered', (commit) => {
  const before = promisedBy(commit, oldSurface(commit));

  test('every command, flag, key, route, metric, topic and error code is still offered', () => {
    expect(withdrawn(before, today)).toEqual([]);
  });
});

describe('the comparison with each release', () => {
  const releases = OLD_COMMITS.map((commit) => promisedBy(commit, oldSurface(commit)));

  test.each([
    ['tandem ha pin', 'command tandem ha pin'],
    ['--to <number>', 'command tandem topics grow: --to <value>'],
    ['--data.retention', 'flag --data.retention'],
    ['TANDEM_LOG_LEVEL', 'key log.level: TANDEM_LOG_LEVEL'],
    ['scram-sha-256', 'key stream.kafka.sasl.mechanism: accepts scram-sha-256'],
    ['/federate', 'request GET /federate'],
    ['counter', 'metric tandem_ingest_samples_total: counter'],
    ['protocol', 'metric tandem_ingest_samples_total: label protocol'],
    ['compact', 'topic silences: compact'],
    ['TANDEM_LEASE_UNAVAILABLE', 'code TANDEM_LEASE_UNAVAILABLE'],
  ])('a change of %s would be noticed', (word, finding) => {
    const changed = surfaceOf(pages.map(({ path, text }) => ({ path, text: text.replaceAll(word, 'other') })));
    for (const before of releases) expect(withdrawn(before, changed)).toContain(finding);
  });

  test.each([['key forward.targets[].queue_config.sample_age_limit', 'accepts duration']])(
    'e9a8ea2f is held to all that it lists for the %s',
    (name, property) => {
      const before = promisedBy('e9a8ea2f', oldSurface('e9a8ea2f'));
      expect(withdrawn(before, { ...today, [name]: [] })).toContain(`${name}: ${property}`);
    },
  );
});
