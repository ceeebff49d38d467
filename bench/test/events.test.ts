import { describe, expect, it } from '@jest/globals';

import { decodeBody } from '@tandem/system-tests/harness/data/decode-body';
import { Clusters } from '../events/clusters.ts';
import { DedupTally } from '../events/dedup-counts.ts';
import { eventsOfPair } from '../events/events.ts';
import { podTemplate } from '../events/exporter.ts';
import { Judge } from '../events/judge.ts';
import { INTERVAL_MS, Pod } from '../events/pod.ts';
import { figuresOf } from '../events/readings.ts';
import { Replica } from '../events/replica.ts';
import { type Outlet, Shard } from '../events/shard.ts';
import { probesIn } from '../events/store.ts';

const START_MS = 1_800_000_000_000;
const NO_FAULTS = { gaps: 0, doubles: 0, repeats: 0 };

function at(second: number): number {
  return START_MS + 1000 * second;
}

function outletInto(bodies: Uint8Array[]): Outlet {
  return { send: (body) => void bodies.push(body), clear: () => undefined };
}

/** The pod is down from second 50 to 100. The samples are their seconds, and `x` follows a stale marker. */
function judged(samples: string, probes = [0]): Judge {
  const pod = new Pod(1, 0, at(0));
  pod.fail(at(50));
  pod.recover(at(100));
  const judge = new Judge({ pods: new Map([[1, pod]]), neighbour: new Pod(0, 1, at(0)) });
  for (const sample of samples.split(' ')) {
    const timestampMs = at(Number.parseFloat(sample));
    for (const probe of probes) judge.see({ pod: 1, probe, timestampMs, stale: sample.endsWith('x') });
  }
  return judge;
}

describe('the judge of the events benchmark', () => {
  it.each([
    ['steps of 1.5 and 0.5 intervals', '5 27.5 35', {}],
    ['a failure and a recovery', '15 30 45 51x 110', {}],
    ['a longer step', '5 28', { gaps: 1 }],
    ['a lost first scrape', '23', { gaps: 1 }],
    ['a lost last scrape', '10 25 55x', { gaps: 1 }],
    ['a late recovery', '15 30 45 60x 123', { gaps: 1 }],
    ['the stale marker of a living pod', '5 20x 25', { gaps: 1 }],
    ['a shorter step', '5 12', { doubles: 1 }],
    ['a sample out of order', '5 25 15 40', { doubles: 1 }],
    ['samples that come again', '5 20 5 20 35', { repeats: 2 }],
  ])('judges %s', (_, samples, faults) => {
    const judge = judged(samples);
    expect(judge.takeFaults()).toEqual({ ...NO_FAULTS, ...faults });
    expect(judge.takeFaults()).toEqual(NO_FAULTS);
  });

  it('ages a pod by its older probe, and only while it is up', () => {
    expect(judged('15 30').oldestPodMs(at(40))).toBe(40_000);
    const judge = judged('15 30', [0, 1]);
    expect([40, 90, 103].map((second) => judge.oldestPodMs(at(second)))).toEqual([10_000, 0, 3000]);
  });

  it('counts the probes of a failed pod that lack a stale marker', () => {
    expect(['45', '45 60x'].map((samples) => judged(samples, [0, 1]).unended(at(90)))).toEqual([2, 0]);
  });
});

function replicaOf(series: number, pods: readonly Pod[], bodies: Uint8Array[]): Replica {
  const replica = new Replica({
    cluster: 0,
    replica: 0,
    template: podTemplate(series),
    intervalMs: INTERVAL_MS,
    deadlineMs: 5000,
    shards: [new Shard(outletInto(bodies))],
  });
  for (const pod of pods) replica.discover(pod, 1000);
  replica.start(at(0));
  return replica;
}

function sentOf(name: string, bodies: readonly Uint8Array[]): string {
  return bodies
    .flatMap((body) => decodeBody('v1', body))
    .flatMap(({ labels, samples }) => (labels['__name__'] === name ? samples : []))
    .map(({ timestampMs, value, stale }) => `${(timestampMs - START_MS) / 1000}:${stale ? 'x' : value}`)
    .join(' ');
}

describe('the senders of the events benchmark', () => {
  it('mark the series of a failed pod stale once, and `up` when the pod has gone', () => {
    const bodies: Uint8Array[] = [];
    const pod = new Pod(7, 0, at(0));
    pod.fail(at(10));
    pod.recover(at(40));
    pod.end(at(50));
    replicaOf(2, [pod], bodies).advance(at(120));
    expect(sentOf('up', bodies)).toBe('1:1 16:0 31:0 46:1 61:x');
    expect(sentOf('Probe_last_total', bodies)).toBe('1:72 16:x 46:117 61:x');
  });

  it.each([
    ['stop', '1:1 46:1'],
    ['kill', '46:1'],
  ] as const)('return at their old offset after a %s', (action, sent) => {
    const bodies: Uint8Array[] = [];
    const replica = replicaOf(2, [new Pod(1, 0, at(0))], bodies);
    for (const second of [0, 2]) replica.advance(at(second));
    replica[action](at(2));
    replica.start(at(40));
    replica.advance(at(50));
    expect(sentOf('up', bodies)).toBe(sent);
  });

  it('cut a full request in the middle of a scrape', () => {
    const bodies: Uint8Array[] = [];
    const pods = [1, 2, 3, 40].map((number) => new Pod(number, 0, at(0)));
    const replica = replicaOf(500, pods, bodies);
    for (const second of [1, 6]) replica.advance(at(second));
    const probes = bodies.map((body) => probesIn(body).map(({ pod, probe }) => `${pod}.${probe}`));
    expect(probes).toEqual([['1.0', '1.1', '2.0', '2.1', '3.0', '3.1', '40.0'], ['40.1']]);
  });

  it("roll out so that one replica's shards pass the judge, and both replicas' do not", () => {
    const shards: Uint8Array[][] = [];
    const clusters = new Clusters({ clusters: 1, pods: 2, shards: 2 }, at(0), () => {
      const bodies: Uint8Array[] = [];
      shards.push(bodies);
      return outletInto(bodies);
    });
    clusters.rollOut(at(15), 10_000);
    for (let second = 0; second <= 60; second += 10) clusters.advance(at(second));
    const judge = new Judge(clusters);
    for (const sample of shards.slice(0, 2).flat().flatMap(probesIn)) judge.see(sample);
    expect([...clusters.pods.values()].map((pod) => pod.isUp(at(22)))).toEqual([false, true, true, false]);
    expect(judge.takeFaults()).toEqual(NO_FAULTS);
    expect(judge.unended(at(60))).toBe(0);
    expect(judge.oldestPodMs(at(60))).toBeLessThan(INTERVAL_MS);
    for (const sample of shards.slice(2, 4).flat().flatMap(probesIn)) judge.see(sample);
    expect(judge.takeFaults().doubles).toBeGreaterThan(0);
  });
});

function metricsPage(value: number): string {
  const name = 'tandem_dedup_reread_bytes_total';
  return `${name}{part="a"} ${value}\n${name}{part="b"} 1\n`;
}

describe('the events benchmark', () => {
  it('adds the events that the chosen ones need', () => {
    expect(eventsOfPair(['replica-dies', 'many-die'])).toEqual(['replica-dies']);
    expect(eventsOfPair(['replica-dies', 'away'])).toEqual(['replica-dies', 'replica-returns', 'away']);
    expect(eventsOfPair(['pods-recover'])).toEqual(['pods-fail', 'pods-recover']);
  });

  it('sums metrics over labels and restarts, and leaves out those that a build lacks', () => {
    const tally = new DedupTally();
    tally.add(1, metricsPage(100));
    tally.take();
    tally.add(1, metricsPage(130));
    tally.add(2, metricsPage(9));
    expect(tally.take()).toEqual({ rereadBytes: 40 });
  });

  it('leaves the time in which a program was away, or waited for another, out of its mean CPU', () => {
    const readings = [0, 0, 12, 15, 15].map((cpuSeconds, index) => ({
      atMs: index * 15_000,
      cpuSeconds,
      memoryBytes: index === 1 ? 0 : 100,
      oldestPodMs: index < 4 ? 40_000 : 0,
      neighbourMs: 0,
      senderWaitMs: 0,
      deaths: 0,
    }));
    expect(figuresOf(readings, 30_000, 20_000)).toMatchObject({ cores: 0.5, peakCores: 0.8, currentAfterMs: 45_000 });
    expect(figuresOf(readings.slice(0, 4), 30_000, 20_000).currentAfterMs).toBeUndefined();
  });
});
