import { describe, expect, it } from '@jest/globals';

import { decodeBody } from '@tandem/system-tests/harness/data/decode-body';
import { realRequests } from '../paced/real-load.ts';
import { recordingOf } from '../paced/recording.ts';

const scrape = (count: number): string =>
  `# HELP calls_total Calls.\n# TYPE calls_total counter\ncalls_total{job="own"} ${count}\nbuild_info{v="1"} 1\n`;
/** Each of 200 pods has these two series, and the five that Prometheus adds. */
const SPAN = { series: 1400, startMs: 1.8e12, durationMs: 600_000 };

describe('the real load', () => {
  const requests = [...realRequests([recordingOf('app', scrape(10), scrape(12))], SPAN)];
  const all = requests.flatMap(({ bodyOf, dueMs }) =>
    decodeBody('v1', bodyOf('v1')).flatMap(({ labels, samples }) => samples.map((one) => ({ ...one, labels, dueMs }))),
  );
  const ofMetric = (name: string, replica = '00000'): typeof all =>
    all.filter(({ labels }) => labels['__name__'] === name && labels['__replica__']?.endsWith(replica));
  const pods = (samples: typeof all): string[] => [...new Set(samples.map(({ labels }) => labels['pod'] ?? ''))];

  it('replaces 2 % of the pods in ten minutes, and both replicas end them with markers', () => {
    const ended = ['00000', '00001'].map((replica) => pods(ofMetric('up', replica).filter(({ stale }) => stale)));
    expect([pods(ofMetric('up')).length, ended[0]?.length]).toEqual([204, 4]);
    expect(ended[1]).toEqual(ended[0]);
  });

  it('scrapes every 15 or 30 s, with counters that rise and constants that stay', () => {
    const calls = ofMetric('calls_total').filter(({ stale }) => !stale);
    const steps = pods(calls).flatMap((pod) => {
      const own = calls.filter(({ labels }) => labels['pod'] === pod);
      return own
        .slice(1)
        .map((one, at) => `${one.timestampMs - (own[at]?.timestampMs ?? 0)} ${one.value > (own[at]?.value ?? 0)}`);
    });
    expect([...new Set(steps)].toSorted()).toEqual(['15000 true', '30000 true']);
    expect(new Set(ofMetric('build_info').flatMap(({ value, stale }) => (stale ? [] : value)))).toEqual(new Set([1]));
    expect(calls[0]?.labels).toMatchObject({ job: 'app', exported_job: 'own' });
  });

  it('sends samples in time, and metadata once a minute', () => {
    const waits = all.flatMap(({ stale, dueMs, timestampMs }) => (stale ? [] : SPAN.startMs + dueMs - timestampMs));
    expect(waits.every((waitMs) => waitMs >= 0 && waitMs < 5500)).toBe(true);
    expect(requests.reduce((sum, { samples }) => sum + samples, 0)).toBe(all.length);
    expect(requests.filter(({ samples }) => samples === 0)).toHaveLength(9 * 16);
  });
});

describe('the real load of skewed pairs', () => {
  const shape = { ...SPAN, durationMs: 60_000, pairs: 40, sizes: 'skewed' } as const;
  const requests = [...realRequests([recordingOf('app', scrape(10), scrape(12))], shape)];
  const byPair = Array.from({ length: shape.pairs }, (_, pair) => requests.filter(({ cluster }) => cluster === pair));

  it('has a first pair that sends over ten times as much as the last', () => {
    const sent = byPair.map((own) => own.reduce((sum, { samples }) => sum + samples, 0));
    expect(sent[0]).toBeGreaterThan(10 * (sent.at(-1) ?? Infinity));
  });

  it('lets the first replica of every pair begin, so that it is elected', () => {
    expect(new Set(byPair.map(([first]) => first?.replica))).toEqual(new Set([0]));
  });
});
