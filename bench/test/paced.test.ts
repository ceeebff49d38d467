import { describe, expect, it } from '@jest/globals';

import { decodeBody } from '@tandem/system-tests/harness/data/decode-body';
import { stagesOf } from '../paced/benchmark.ts';
import { type PacedRun, pacedTable } from '../paced/report.ts';
import { Bodies, turnsOf } from '../paced/steady-load.ts';
import { DEDUPLICATING } from '../path/relays.ts';

describe('the paced benchmark', () => {
  it('sends each series every 15 s from both replicas, evenly spaced', () => {
    const turns = [];
    for (const turn of turnsOf(10_000)) if (turns.push(turn) === 14) break;
    expect(turns.slice(1, 5).map(({ dueMs }) => dueMs)).toEqual([3000, 4500, 6000, 7500]);
    const ofFirstBlock = turns.filter(({ block }) => block === 0).map(({ dueMs, replica }) => `${replica}@${dueMs}`);
    expect(ofFirstBlock).toEqual(['0@0', '1@4500', '0@15000', '1@19500']);
  });

  it.each(['v1', 'v2'] as const)('gives blocks of one template their own series in %s', (protocol) => {
    const bodies = new Bodies(protocol, 2);
    const [first, second] = [1, 13].map((block) =>
      decodeBody(protocol, bodies.of({ dueMs: 0, block, replica: 1, scrape: 0 }, 1e12)).at(-1),
    );
    expect(first?.labels).toMatchObject({ cluster: 'prod-eu-00001', __replica__: 'prometheus-k8s-00001' });
    expect(second?.labels).toEqual({ ...first?.labels, cluster: 'prod-eu-00005', prometheus: 'monitoring/k8s-00013' });
    expect(second?.samples[0]?.timestampMs).toBe(1e12);
  });

  it('measures idle once, and gives a load that is too large to share to one program', () => {
    const subjects = ['tandem-kafka', 'tandem-embedded'] as const;
    const stages = stagesOf(
      { series: [0, 1e6, 1e7], loads: ['steady'], routes: ['1.0', '2.0'], encodings: ['snappy'], subjects },
      2,
    );
    expect(stages.map((stage) => `${stage.series} ${stage.route} ${stage.subjects.length}`)).toEqual([
      '1000000 1.0 2',
      '1000000 2.0 2',
      '0 1.0 2',
      '10000000 1.0 1',
    ]);
  });

  it('compares Tandem and its broker with the vmagent that ran beside them', () => {
    const run = {
      series: 1,
      kind: 'steady',
      route: '1.0',
      encoding: 'snappy',
      version: '',
    } as const;
    const runs: PacedRun[] = [0.4, 0.8].flatMap((cores) => [
      {
        ...run,
        subject: 'tandem-kafka',
        cores: 0.1,
        peakMemoryBytes: 0,
        broker: { cores: 0.3, inBytes: 0, outBytes: 0 },
      },
      { ...run, subject: 'vmagent-zstd', cores, peakMemoryBytes: 0 },
    ]);
    expect(pacedTable(runs)).toMatch(/10.0 \+ 30.0 \| 40.0 \| 1.00 .*\n.*10.0 \+ 30.0 \| 80.0 \| 2.00/);
    const deduplicating = {
      ...run,
      subject: 'vmagent-zstd',
      variant: DEDUPLICATING,
      cores: 1.2,
      peakMemoryBytes: 0,
    } as const;
    expect(pacedTable(runs.toSpliced(3, 0, deduplicating))).toMatch(
      /\| 40.0 \| 1.00 .*\n.*\| 80.0 \/ 120.0 \| 2.00 \/ 3.00/,
    );
  });
});
