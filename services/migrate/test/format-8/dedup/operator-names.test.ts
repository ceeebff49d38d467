import { expect, test } from '@jest/globals';
import { dedupSection } from '@tandem/dedup/config';
import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { agentOutput, clusterOutput, T0 } from '@tandem/pairs/test/ha-log';
import { clusterKey, clusterRecord, commandRecord, encodeSamplesHeaders, HEADER, isCommand } from '@tandem/records';
import { encodeCompressed } from '@tandem/remote-write';

import { operatorNamesStep } from '../../../src/format-8/dedup/operator-names.ts';
import { latestRecords } from '../../../src/step/compacted.ts';
import { oldLog } from '../../support/old-log.ts';

const RESOURCE = 'monitoring/k8s';
const PINNED = clusterOutput({ cluster: RESOURCE, replica: 'k8s-1', epoch: 5, pinned: true });
const PRESET = { labels: 'prometheus-operator' };

/** A request with one `up`, as an old ingest has stored it. */
function request(labels: Readonly<Record<string, string>>, pair?: readonly [string, string]): OutgoingRecord {
  const series = Object.entries({ __name__: 'up', ...labels }).map(([name, value]) => ({ name, value }));
  const value = encodeCompressed([{ labels: series, samples: [{ timestampMs: T0, value: 1 }] }]);
  const span = { minTimestampMs: T0, maxTimestampMs: T0 };
  const sent = { tenant: 't', protocol: '1.0', samples: 1, upSamples: 1, span, receivedAtMs: T0 } as const;
  const sender = pair && { pair: { cluster: pair[0], replica: pair[1] } };
  const headers = encodeSamplesHeaders({ ...sent, ...sender, downTargets: [] });
  return { topic: 'tandem.samples', partition: 0, key: clusterKey('t', pair?.[0] ?? ''), value, headers };
}

const ofPod = (site: string, pod: string): OutgoingRecord =>
  request({ ...(site !== '' && { cluster: site }), prometheus: RESOURCE }, [RESOURCE, pod]);

/** A request of the pinned replica without `up`, with one series for each value of `cluster`. */
function withoutUp(...sites: readonly string[]): OutgoingRecord {
  const series = sites.map((cluster, id) => ({
    labels: Object.entries({ __name__: `x${id}`, cluster, prometheus: RESOURCE }).map(([name, value]) => ({
      name,
      value,
    })),
    samples: [{ timestampMs: T0, value: 1 }],
  }));
  const { headers = {}, ...record } = ofPod('', 'k8s-1');
  return { ...record, value: encodeCompressed(series), headers: { ...headers, [HEADER.upSamples]: '0' } };
}

/** Runs the step twice, and lists the elections in the partitions of their keys, and the commands. */
async function migrated(dedup: object, records: readonly OutgoingRecord[]): Promise<readonly string[]> {
  const old = await oldLog({ dedup: dedupSection.parse(dedup) }, () => T0);
  await old.log.append(records);
  await operatorNamesStep.run(old);
  await operatorNamesStep.run(old);
  const lines: string[] = [];
  for (const partition of [0, 1]) {
    for (const record of await latestRecords(old, 'clusters', partition)) {
      const decoded = clusterRecord.decode(record);
      if (!decoded.ok || decoded.value.cluster === RESOURCE) continue;
      const { cluster, replica, epoch, pinned } = decoded.value;
      expect(partitionOf(clusterKey('t', cluster), 2)).toBe(partition);
      lines.push(`${cluster}: ${replica} ${epoch} ${pinned ? 'pinned' : ''}`);
    }
  }
  for (const record of (await old.records('samples')).filter(({ headers }) => isCommand(headers))) {
    const decoded = commandRecord.decode(record);
    lines.push(decoded.ok ? `${decoded.value.command} ${decoded.value.cluster}` : decoded.problem);
  }
  return lines.toSorted();
}

const MOVED = `eu//${RESOURCE}: k8s-1 5 pinned`;
const DISMISSED = `dismiss-pair ${RESOURCE}`;

test.each<[string, readonly OutgoingRecord[], readonly string[]]>([
  ['moves to the name with its site', [ofPod('eu', 'k8s-0'), ofPod('eu', 'k8s-1')], [DISMISSED, MOVED]],
  ['goes by most series if the pair drops up', [withoutUp('db', 'eu', 'eu')], [DISMISSED, MOVED]],
  ['goes by up alone if there is one', [withoutUp('db'), ofPod('eu', 'k8s-1')], [DISMISSED, MOVED]],
  ['stays if the pair has no site', [ofPod('', 'k8s-1')], []],
  ['stays if the pair has long been silent', [], []],
  ['is copied if a pair without a site has shared it', [ofPod('eu', 'k8s-1'), ofPod('', 'k8s-0')], [MOVED]],
  ['does not go to a pair that lacks the replica', [ofPod('eu', 'k8s-1'), ofPod('us', 'x')], [DISMISSED, MOVED]],
  ['stays if the URL has named the pair', [request({ cluster: 'eu', prometheus: 'a/b' }, [RESOURCE, 'k8s-1'])], []],
])('with dedup.labels, a pinned election %s', async (_name, requests, expected) => {
  expect(await migrated(PRESET, [PINNED, ...requests])).toEqual(expected);
});

const UNPAIRED = request({ cluster: 'eu', prometheus: RESOURCE, prometheus_replica: 'k8s-0' });

test.each<[string, readonly OutgoingRecord[], readonly string[]]>([
  ['is given up if it was a pair of the Operator', [UNPAIRED], ['dismiss-agent eu']],
  ['stays if it is one', [request({ cluster: 'eu' })], []],
  ['stays if it has shared its name with such a pair', [UNPAIRED, request({ cluster: 'eu' })], []],
])('with the default labels, a single agent %s', async (_name, requests, expected) => {
  expect(await migrated({}, [agentOutput('eu'), ...requests])).toEqual(expected);
});
