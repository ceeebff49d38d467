import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { Report } from '@tandem/admin/terminal/output';
import { printed, type WithJson } from '@tandem/admin/test/printed';
import type { Matchers } from '@tandem/admin/text/series';
import { parseSelector } from '@tandem/admin/text/series-selector';
import { type OutgoingRecord, partitionKey } from '@tandem/log';
import { encodeWatermark } from '@tandem/records';

import { explainSeries as explainSeriesAnswer } from '../../src/commands/explain.ts';
import type { ExplainQuery } from '../../src/explain/explain.ts';
import { clusterOutput, electionOutput, T0, TOPICS } from '../ha-log.ts';
import { dedupedOutput, sample, SamplesLog, samplesOutput } from '../samples-log.ts';

const explainSeries = printed(explainSeriesAnswer);

const SECOND = 1000;
const SETTINGS = {
  labelsOf: () => ({ clusterLabel: 'cluster', replicaLabel: '__replica__' }),
  group: 'tandem.dedup',
  maxDecodedBytes: 1_000_000,
};

let stage: SamplesLog;
beforeEach(async () => {
  stage = await new SamplesLog().create();
  await stage.at(0, clusterOutput());
});
afterEach(() => stage.log.close());

function matchersOf(text: string): Matchers {
  const read = parseSelector(text);
  if (!read.ok) throw new Error(read.problem);
  return read.matchers;
}

/** Sets dedup's committed offset in `samples`. */
function commit(position: number): void {
  stage.storage.group(SETTINGS.group).positions.set(partitionKey({ topic: TOPICS.samples, partition: 0 }), position);
}

function ask(series = 'load{cluster="prod"}', over: Partial<WithJson<ExplainQuery>> = {}): Promise<Report> {
  const query = {
    tenant: undefined,
    json: true,
    timeMs: T0 + 60 * SECOND,
    windowMs: 30 * SECOND,
    searchMs: 600 * SECOND,
  };
  return explainSeries(stage.log, TOPICS, { ...query, matchers: matchersOf(series), ...over }, SETTINGS);
}

interface Copy {
  readonly time: string;
  readonly replica: string;
  readonly verdict: string;
  readonly detail: string;
}
const parsed = ({ text }: Report): { readonly copies: readonly Copy[]; readonly conclusion: string } =>
  JSON.parse(text) as { readonly copies: readonly Copy[]; readonly conclusion: string };

/** Returns each copy's replica, seconds after T0 and verdict. */
async function verdicts(series?: string, over?: Partial<WithJson<ExplainQuery>>): Promise<readonly string[]> {
  const { copies } = parsed(await ask(series, over));
  return copies.map(({ replica, time, verdict }) => `${replica} ${(Date.parse(time) - T0) / SECOND} ${verdict}`);
}

const first = electionOutput({ sourceOffset: 0 });
const failover = (sourceOffset: number, heardAt: number, electedAt: number): OutgoingRecord =>
  electionOutput({
    epoch: 2,
    replica: 'b',
    reason: 'failover',
    electedAtMs: T0 + electedAt * SECOND,
    previousReplica: 'a',
    previousReceivedAtMs: T0 + heardAt * SECOND,
    sourceOffset,
  });
const a = (second: number, value: number | 'stale' = second): OutgoingRecord =>
  samplesOutput('a', [sample(second * SECOND, value)]);
const b = (second: number, value: number | 'stale' = second): OutgoingRecord =>
  samplesOutput('b', [sample(second * SECOND, value)]);
const out = (
  replica: string,
  epoch: number,
  sourceOffset: number,
  at: number | readonly [number, 'stale'],
): OutgoingRecord => {
  const [second, value] = typeof at === 'number' ? [at, at] : at;
  return dedupedOutput({ replica, epoch, sourceOffset }, [sample(second * SECOND, value)]);
};

/** Replica a sends at 40 and 50 s, then dies. b sends every 10 s from 44 s and is elected at 74 s. */
async function aFailover(): Promise<void> {
  await stage.at(40_000, a(40), out('a', 1, 0, 40), first);
  await stage.at(44_000, b(44));
  await stage.at(50_000, a(50), out('a', 1, 2, 50));
  await stage.at(54_000, b(54));
  await stage.at(64_000, b(64));
  await stage.at(74_000, b(74), failover(5, 50, 74));
  await stage.at(75_000, out('b', 2, 4, 64), out('b', 2, 5, 74));
  commit(6);
}

describe('tandem ha explain', () => {
  it('gives a verdict and epoch for every copy around a failover', async () => {
    await aFailover();
    const { text } = await ask();
    expect(JSON.parse(text)).toMatchObject({
      tenant: 't',
      cluster: 'prod',
      series: 'load{cluster="prod", instance="x:9100"}',
      time: '2026-03-01T12:01:00.000Z',
      copies: [
        { replica: 'a', offset: 0, verdict: 'emitted', epoch: 1, deduped_offset: 0, value: '40', elected: 'a' },
        { replica: 'b', offset: 1, verdict: 'standby', epoch: 1, elected: 'a', elected_epoch: 1, deduped_offset: null },
        { replica: 'a', offset: 2, verdict: 'emitted', epoch: 1, deduped_offset: 1 },
        { replica: 'b', offset: 3, verdict: 'held-back', epoch: 2 },
        { replica: 'b', offset: 4, verdict: 'read-again', epoch: 2, elected: 'a', deduped_offset: 2 },
        { replica: 'b', offset: 5, verdict: 'emitted', epoch: 2, elected: 'b', elected_epoch: 2, deduped_offset: 3 },
      ],
      came_out_without_copy: [],
    });
  });

  it('treats copies as one series across a change of the tenant’s replica label', async () => {
    const own = samplesOutput('b', [sample(45 * SECOND)], { replicaLabel: 'prometheus_replica' });
    await stage.at(30 * SECOND, first, a(30), own);
    const copies = await verdicts();
    expect(copies.map((copy) => copy.split(' ').slice(0, 2).join(' '))).toEqual(['a 30', 'b 45']);
  });

  it('finds a series by --cluster if the selector lacks the cluster label', async () => {
    await stage.at(40_000, a(40), out('a', 1, 0, 40), first);
    commit(1);
    expect(await verdicts('load{instance="x:9100"}', { cluster: 'prod' })).toEqual(['a 40 emitted']);
  });

  it('says that a stale marker waits for the standby', async () => {
    await stage.at(40_000, a(40), out('a', 1, 0, 40), first);
    await stage.at(50_000, a(50, 'stale'));
    commit(2);
    expect(await verdicts()).toEqual(['a 40 emitted', 'a 50 waiting']);
  });

  it('shows the filled and held samples of a record without a reason', async () => {
    await stage.at(40_000, a(40), out('a', 1, 0, 40), first);
    await stage.at(44_000, b(44));
    await stage.at(50_000, a(50, 'stale'));
    await stage.at(54_000, b(54));
    await stage.at(55_000, dedupedOutput({ replica: 'b', epoch: 1, sourceOffset: 3, fill: 2 }, [sample(54_000)]));
    commit(4);
    expect(await verdicts()).toEqual(['a 40 emitted', 'b 44 standby', 'a 50 held-in-fill', 'b 54 filled']);
    const { text: people } = await ask(undefined, { json: false });
    expect(people).toContain('dropped: its series was filled from b (epoch 1)');
    expect(people).toContain('1 from b (epoch 1, filled)');
  });

  it('does not call a late stale marker out of order if a fill has overtaken it', async () => {
    await stage.at(40_000, a(40), out('a', 1, 0, 40), first);
    await stage.at(54_000, b(54));
    await stage.at(55_000, dedupedOutput({ replica: 'b', epoch: 1, sourceOffset: 1, fill: 1 }, [sample(54_000)]));
    await stage.at(60_000, a(50, 'stale'));
    commit(3);
    expect(await verdicts()).toEqual(['a 40 emitted', 'a 50 held-in-fill', 'b 54 filled']);
  });

  it('prints a table followed by a summary', async () => {
    await aFailover();
    const { text, notes } = await ask(undefined, { json: false });
    expect(notes).toEqual([]);
    expect(text).toMatch(/^TIME +VALUE +REPLICA +APPENDED +PARTITION\/OFFSET +VERDICT$/m);
    expect(text).toMatch(
      /^2026-03-01T12:00:40.000Z +40 +a +2026-03-01T12:00:40.000Z +0\/0 +emitted under epoch 1: deduped 0\/0$/m,
    );
    expect(text).toMatch(
      / b .* 0\/1 +standby: a was elected \(epoch 1\); nearest output: a sample from a, 4\.0s earlier$/m,
    );
    expect(text).toMatch(/ 0\/3 +held back at the switch of epoch 2; nearest output: a sample from a, 4\.0s earlier$/m);
    expect(text).toMatch(/ 0\/4 +emitted, read again at the switch of epoch 2: deduped 0\/2$/m);
    expect(text.split('\n').at(-1)).toBe(
      'Emitted within 30.0s of 2026-03-01T12:01:00.000Z: 2 from a (epoch 1), 1 from b (epoch 2, read again at its switch), ' +
        '1 from b (epoch 2); not emitted: 1 from b (standby), 1 from b (held back at a switch). ' +
        'b was elected at 2026-03-01T12:01:14.000Z (epoch 2, failover: a had been silent for 24.0s).',
    );
  });

  it('mentions the election even if all samples shown are from its seam', async () => {
    await aFailover();
    const { conclusion } = parsed(await ask(undefined, { windowMs: 5 * SECOND, timeMs: T0 + 64 * SECOND }));
    expect(conclusion).toContain(
      '1 from b (epoch 2, read again at its switch). b was elected at 2026-03-01T12:01:14.000Z',
    );
  });

  it('distinguishes a repeat from an out-of-order sample', async () => {
    await stage.at(50_000, a(50), out('a', 1, 0, 50), a(50), a(60), out('a', 1, 2, 60), a(55), first);
    commit(4);
    expect(await verdicts()).toEqual(['a 50 emitted', 'a 50 repeat', 'a 55 out-of-order', 'a 60 emitted']);
    const { copies } = parsed(await ask());
    expect(copies.map(({ detail }) => detail)).toContain(
      'repeat: this timestamp was already emitted from 0/0 (deduped 0/0)',
    );
    expect(copies.map(({ detail }) => detail)).toContain(
      'out of order, dropped: older than the last emitted sample, 2026-03-01T12:01:00.000Z of 0/2 (deduped 0/1)',
    );
  });

  it('cannot classify a sample older than the last four', async () => {
    const times = [40, 45, 50, 55, 60];
    for (const [i, at] of times.entries()) await stage.at(at * SECOND, a(at), out('a', 1, i, at));
    await stage.at(61_000, a(42), first);
    commit(6);
    expect(await verdicts()).toContain('a 42 older');
  });

  it('marks an out-of-order sample that the tenant allows', async () => {
    const passed = dedupedOutput({ replica: 'a', epoch: 1, sourceOffset: 2, outOfOrder: true }, [sample(55_000)]);
    await stage.at(50_000, a(50), out('a', 1, 0, 50), a(60), out('a', 1, 1, 60), a(55), passed, first);
    await stage.at(61_000, {
      topic: TOPICS.deduped,
      partition: 0,
      key: null,
      value: null,
      headers: encodeWatermark(T0),
    });
    commit(3);
    expect(await verdicts()).toEqual(['a 50 emitted', 'a 55 emitted', 'a 60 emitted']);
    const report = await ask();
    expect(parsed(report).copies[1]?.detail).toBe('emitted, out of order under epoch 1: deduped 0/2');
    expect(report.notes).toEqual([]);
  });

  it('counts a timestamp duplicated within a record as emitted once', async () => {
    const twice = samplesOutput('a', [sample(50_000, 1), sample(50_000, 2)]);
    await stage.at(50_000, twice, out('a', 1, 0, 50), first);
    expect(await verdicts()).toEqual(['a 50 emitted', 'a 50 repeat']);
  });

  it('shows dedup’s position for a sample it has not reached', async () => {
    await stage.at(50_000, a(50), out('a', 1, 0, 50), a(60), first);
    commit(1);
    expect(await verdicts()).toEqual(['a 50 emitted', 'a 60 not-yet']);
    expect(parsed(await ask()).copies[1]?.detail).toBe('not yet: dedup has reached 0/1');
  });

  it('reports an unknown reason instead of guessing', async () => {
    await stage.at(50_000, a(50), first);
    commit(1);
    const { copies, conclusion } = parsed(await ask());
    expect(copies).toMatchObject([
      {
        verdict: 'unknown',
        detail: 'no copy was emitted though its replica was elected (epoch 1): the reason is unknown',
      },
    ]);
    expect(conclusion).toBe('Nothing was emitted; received: 1 from a (reason unknown).');
  });

  it('suggests a longer search if deduped has more records', async () => {
    await stage.at(50_000, a(50), first);
    await stage.at(200_000, out('a', 1, 0, 50));
    commit(1);
    const short = { searchMs: 60 * SECOND };
    expect(parsed(await ask(undefined, short)).copies[0]?.detail).toContain(
      'in the searched range of deduped (try a longer --search)',
    );
    expect(await verdicts()).toEqual(['a 50 emitted']);
  });

  it('does not call a copy held back at a switch until a later sample has been emitted', async () => {
    await stage.at(50_000, a(50), out('a', 1, 0, 50), first);
    await stage.at(60_000, b(60));
    await stage.at(80_000, b(80), failover(2, 50, 80));
    commit(3);
    expect(await verdicts()).toEqual(['a 50 emitted', 'b 60 standby', 'b 80 waiting']);
  });

  it('reports a record that precedes all retained elections', async () => {
    await stage.at(50_000, a(50));
    commit(1);
    expect(parsed(await ask()).copies[0]?.detail).toContain('the log retains no earlier election of the cluster');
  });

  it('shows received stale markers and those without a source', async () => {
    await stage.at(40_000, a(40, 'stale'), out('a', 1, 0, [40, 'stale']), first);
    await stage.at(
      50_000,
      samplesOutput('b', [sample(50_000)], { labels: { __name__: 'other' } }),
      failover(1, 40, 50),
    );
    await stage.at(51_000, out('b', 2, 1, [45, 'stale']));
    commit(2);
    expect(JSON.parse((await ask()).text)).toMatchObject({
      copies: [{ kind: 'stale', value: null, verdict: 'emitted' }],
      came_out_without_copy: [{ kind: 'stale', value: null, epoch: 2, source_offset: 1, origin: 'made-by-dedup' }],
    });
    const { text } = await ask(undefined, { json: false });
    expect(text).toMatch(/ stale marker +2 +0\/1 +0\/1 +generated by dedup$/m);
    expect(text).toContain('1 stale marker generated by dedup (epoch 2)');
  });

  it('reports an emitted sample whose source was not read', async () => {
    await stage.at(50_000, a(50), out('a', 1, 7, 55), first);
    const { text } = await ask(undefined, { json: false });
    expect(text).toContain('its source record was not read: try a longer --search, unless retention has deleted it');
  });

  it('lists up to twenty matching series and asks for more matchers', async () => {
    for (let i = 0; i < 25; i++) {
      const labels = { __name__: 'load', instance: String(i).padStart(2, '0') };
      await stage.at(50_000, samplesOutput('a', [sample(50_000)], { labels }));
    }
    const error: unknown = await ask().catch((caught: unknown) => caught);
    expect(error).toMatchObject({ exitCode: 2 });
    const { message } = error as Error;
    const lines = message.split('\n');
    expect(lines[0]).toContain('more matchers are needed');
    expect(lines[1]).toBe('  load{cluster="prod", instance="00"}');
    expect(lines).toHaveLength(22);
    expect(lines.at(-1)).toBe('  … and 5 more');
    expect(await verdicts('load{cluster="prod", instance="03"}')).toEqual(['a 50 not-yet']);
  });

  it('skips and counts undecodable bodies', async () => {
    const broken = { value: Uint8Array.of(1, 2, 3) };
    await stage.at(50_000, samplesOutput('a', [sample(50_000)], broken), a(55), first);
    await stage.at(50_000, dedupedOutput({ replica: 'a', epoch: 1, sourceOffset: 0 }, [sample(50_000)], broken));
    const { notes } = await ask();
    expect(notes).toEqual([
      '1 record of tandem.samples could not be decoded (skipped)',
      '1 record of tandem.deduped could not be decoded (skipped)',
    ]);
  });

  it('does not decode records of other clusters or times', async () => {
    const broken = { value: Uint8Array.of(1, 2, 3) };
    await stage.at(50_000, samplesOutput('a', [sample(50_000)], { ...broken, cluster: 'other' }));
    await stage.at(50_000, samplesOutput('a', [sample(600_000)], broken), samplesOutput('a', [sample(-1_000)], broken));
    expect((await ask()).notes).toEqual([]);
  });

  it('says that nothing was found', async () => {
    const { text } = await ask('load{cluster="prod",instance="y"}', { json: false });
    expect(text).toMatch(/^series +load\{cluster="prod", instance="y"\}$/m);
    expect(text).toContain('Nothing was emitted: no sample of this series within 30.0s of 2026-03-01T12:01:00.000Z');
  });

  it.each([
    ['load', 2, 'a matcher of the label "cluster" is missing'],
    ['load{cluster=""}', 2, 'a matcher of the label "cluster" is missing'],
    ['load{cluster="prod",__replica__="a"}', 2, 'must not name a replica'],
    ['load{cluster="pord"}', 1, 'did you mean "prod"?'],
  ])('rejects %s', async (series, exitCode, message) => {
    await expect(ask(series)).rejects.toMatchObject({ exitCode, message: expect.stringContaining(message) as unknown });
  });
});
