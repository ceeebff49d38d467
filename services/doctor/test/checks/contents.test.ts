import { expect, test } from '@jest/globals';
import { instanceOf } from '@tandem/admin/test/reports';

import { checkOf } from '../../src/checks/check.ts';
import { judgeClocks, judgeInstances, judgeSamples, judgeSpace } from '../../src/checks/contents.ts';
import { reportedFacts } from '../../src/findings/facts.ts';
import { judgeOverview } from '../../src/findings/overview.ts';
import { configFromText } from '../config.ts';

test('each finding of the overview is in exactly one check of doctor', () => {
  const troubled = instanceOf({
    tandem_log_bridgeable_outage_seconds: [{ value: 60 }],
    tandem_dedup_lease_store_up: [{ value: 0 }],
    tandem_config_awaiting_restart: [{ labels: { key: 'stream.driver' } }],
  });
  const other = { ...instanceOf({}, { url: 'http://two', version: '2', notReady: ['busy'] }), clockSkewMs: 9000 };
  const facts = reportedFacts(configFromText(''), { instances: [troubled, other], problem: null, recent: () => [] });
  const usage = { bytes: 0, limitBytes: 1, isFull: false, freedEarlyBytes: 0, freedNeededBytes: 0, topics: [] };
  const ofDoctor = [
    judgeSpace(facts, usage),
    judgeInstances(facts, { signOfLife: undefined, refusesWrites: false }),
    judgeClocks(facts, 0, []),
  ].flatMap((outcome) => checkOf('any', outcome).findings.map(({ problem }) => problem));
  const ofOverview = judgeOverview(facts).findings.map(({ problem }) => problem);
  expect(ofOverview).toHaveLength(8);
  expect(ofDoctor.toSorted()).toEqual(ofOverview.toSorted());
});

test('long windows that have outgrown their limit on Kafka are named, with the key to raise', () => {
  const instances = [instanceOf({ tandem_rollup_long_window_trimmed_seconds: [{ value: 1800 }] })];
  const facts = reportedFacts(configFromText('', { driver: 'kafka' }), { instances, problem: null, recent: () => [] });
  const { findings } = checkOf('any', judgeInstances(facts, { signOfLife: undefined, refusesWrites: false }));
  expect(findings.map(({ remedy }) => remedy)).toContainEqual(
    expect.stringMatching(/or raise stream\.windows_retention_size\.$/u),
  );
});

test.each([
  ['takes them', { quiet: 0, lagSeconds: 0 }, 'ok'],
  ['took some before it went down', { quiet: 120, lagSeconds: 120 }, 'skipped'],
])('samples count as delivered only while the store takes them: it %s', (_, { quiet, lagSeconds }, state) => {
  const labels = { target: 'store' };
  const instance = instanceOf({
    tandem_ingest_samples_total: [{ value: 10, quiet: 0 }],
    tandem_dedup_received_samples_total: [{ value: 10, quiet: 0 }],
    tandem_dedup_dropped_samples_total: [{ labels: { reason: 'standby' }, value: 5, quiet: 0 }],
    tandem_forward_samples_total: [{ labels, value: 5, quiet }],
    tandem_forward_lag_seconds: [{ labels, value: lagSeconds }],
  });
  const config = configFromText('forward: { targets: [{ name: store, url: "http://store/write" }] }');
  const facts = reportedFacts(config, { instances: [instance], problem: null, recent: () => [] });
  expect(checkOf('samples', judgeSamples(facts)).state).toBe(state);
});

test('the cluster whose samples wait in dedup is named', () => {
  const instance = instanceOf({
    tandem_ingest_samples_total: [{ value: 10, quiet: 0 }],
    tandem_dedup_dropped_samples_total: [{ labels: { reason: 'standby' }, value: 5, quiet: 0 }],
    tandem_dedup_waiting_samples: [{ value: 7 }],
    tandem_dedup_cluster_waiting_samples: [{ labels: { user: 't', cluster: 'prod' }, value: 7 }],
  });
  const facts = reportedFacts(configFromText(''), { instances: [instance], problem: null, recent: () => [] });
  expect(checkOf('samples', judgeSamples(facts)).summary).toContain('dedup holds 7 samples of t/prod at holes');
});
