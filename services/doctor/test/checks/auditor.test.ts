import { describe, expect, test } from '@jest/globals';
import { auditScope } from '@tandem/api/format';
import { LogError } from '@tandem/log';
import { Auditor, PairsReader, type PairsSnapshot } from '@tandem/pairs';
import {
  losing,
  onlyA,
  PairLog,
  scrapes,
  selfScrape,
  type Sent,
  type Shape,
  without,
} from '@tandem/pairs/test/audit/pair-log';
import { clusterOutput, electionOutput, T0, TOPICS } from '@tandem/pairs/test/ha-log';
import { auditRecord } from '@tandem/records';
import { createMetrics, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import { type Check, checkOf } from '../../src/checks/check.ts';
import { judgeAudit } from '../../src/checks/pairs.ts';
import { configFromText } from '../config.ts';

const PROD = { tenant: 't', cluster: 'prod' };
const LOAD = scrapes('load', 15, { end: 5400 });
const HOLE = losing(LOAD, 600, 630);

/** A process in which dedup takes 1 s of CPU time a minute, and each record that the audit reads `recordMs`. */
class Site {
  readonly log: PairLog;
  readonly cpu = { usedMs: 0, auditMs: 0, recordMs: 0 };
  metrics: Metrics = createMetrics({ version: 'test', processMetrics: false });
  isLogDown = false;
  epoch = 1;
  /** The number of series that dedup claims to hold. */
  series = 100_000;
  readonly #sent: readonly Sent[];
  readonly #partitions: number;
  #auditor: Auditor | undefined;
  #minute = 0;

  constructor(sent: readonly Sent[], shape: Shape = {}) {
    this.#sent = sent;
    this.log = new PairLog(shape);
    this.#partitions = shape.shards ?? 1;
  }

  async start(dedup: object = {}): Promise<this> {
    const { log, storage } = await this.log.create(this.#partitions);
    const { cpu } = this;
    await log.append([clusterOutput({ shards: this.#partitions })]);
    this.metrics = createMetrics({ version: 'test', processMetrics: false });
    const partitions = Array.from({ length: this.#partitions }, (_, partition) => partition);
    const spread = this.#partitions > 1 ? [{ ...PROD, shards: this.#partitions }] : [];
    this.#auditor = new Auditor({
      config: configFromText(JSON.stringify({ dedup }), { spread }),
      metrics: this.metrics,
      logger: NO_LOGGER,
      now: () => this.log.nowMs,
      random: () => 0,
      cpuMs: () => cpu.usedMs + cpu.auditMs,
      series: () => this.series,
      status: () => ({
        partitions: partitions.map((partition) => ({
          partition,
          position: storage.partition(TOPICS.samples, partition).end,
        })),
        clusters: [{ epoch: this.epoch }],
        shards: [],
      }),
      log: {
        bounds: log.bounds.bind(log),
        offsetAt: log.offsetAt.bind(log),
        partitions: log.partitions.bind(log),
        committed: log.committed.bind(log),
        committedProgress: log.committedProgress.bind(log),
        append: (records) => (this.isLogDown ? Promise.reject(new LogError('full', 'no space')) : log.append(records)),
        async *read(request) {
          for await (const batch of log.read({ ...request, maxBatchBytes: 500 })) {
            cpu.auditMs += batch.records.length * cpu.recordMs;
            yield batch;
          }
        },
      },
    });
    return this;
  }

  async runUntil(minute: number): Promise<this> {
    for (; this.#minute < minute; this.#minute++) {
      await this.log.write(
        this.#sent.filter(({ at }) => Math.floor(at / 60) === this.#minute),
        onlyA,
      );
      this.cpu.usedMs += 1000;
      await this.#auditor?.round();
    }
    return this;
  }

  pairs(nowMs = this.log.nowMs): Promise<PairsSnapshot> {
    const { signal } = new AbortController();
    return new PairsReader({ log: this.log.log, topics: TOPICS, now: () => nowMs, signal }).read();
  }

  async doctor(dedup: object = {}): Promise<Check> {
    return checkOf('audit', judgeAudit(configFromText(JSON.stringify({ dedup })), await this.pairs()));
  }

  async metric(name: string): Promise<number | undefined> {
    const line = (await this.metrics.render()).split('\n').find((one) => one.startsWith(`tandem_audit_${name}`));
    return line === undefined ? undefined : Number(line.split(' ').at(-1));
  }
}

const hasGaps = ({ pairs }: PairsSnapshot): boolean => pairs[0]?.findings.some((f) => f.verdict === 'gaps') === true;

describe('the audit beside dedup', () => {
  test('says for how long it has seen no fault', async () => {
    const site = await (await new Site(LOAD).start()).runUntil(20);
    const pairs = await site.pairs();
    expect([hasGaps(pairs), await site.metric('last_fault')]).toEqual([false, undefined]);
    expect(pairs.auditOf(PROD)).toMatchObject({ faults: 0, checkedMs: 940_000, seriesShare: 1 });
  });

  test('reports a gap once within minutes, and remembers it across a restart for a day', async () => {
    const site = await (await new Site(HOLE).start()).runUntil(14);
    const foundAt = await site.metric('last_fault');
    expect([foundAt, await site.metric('faults_total{kind="gap"}')]).toEqual([T0 / 1000 + 640, 1]);
    await (await site.start()).runUntil(20);
    const pairs = await site.pairs();
    expect([hasGaps(pairs), await site.metric('last_fault')]).toEqual([true, foundAt]);
    expect(pairs.auditOf(PROD)).toMatchObject({ faults: 1, examples: [{ kind: 'gap', series: 'load' }] });
    expect(hasGaps(await site.pairs(T0 + 25 * 3_600_000))).toBe(false);
  });

  test('keeps the time of the fault fresh while a series is lost', async () => {
    const site = await (await new Site(losing(LOAD, 300)).start()).runUntil(35);
    expect(await site.metric('last_fault')).toBeGreaterThan(T0 / 1000 + 1200);
  });

  test('stays within its budget from its first minutes on, and counts only the time that it checked', async () => {
    const site = await new Site(LOAD).start();
    site.cpu.recordMs = 6;
    for (const minute of [10, 20, 60, 90]) {
      await site.runUntil(minute);
      expect(site.cpu.auditMs).toBeLessThan(0.05 * site.cpu.usedMs);
    }
    const checkedMs = (await site.pairs()).auditOf(PROD)?.checkedMs ?? 0;
    expect(checkedMs).toBeGreaterThan(450_000);
    expect(checkedMs).toBeLessThan(2_400_000);
  });

  test.each([
    [{}, 940_000],
    [{ audit_budget: 0 }, undefined],
  ])('checks a small installation whole, beyond its share of the CPU, with %j', async (dedup, checkedMs) => {
    const site = await new Site(LOAD).start(dedup);
    site.series = 5000;
    site.cpu.recordMs = 50;
    await site.runUntil(20);
    expect((await site.pairs()).auditOf(PROD)?.checkedMs).toBe(checkedMs);
  });

  test('spends a small budget on one partition at a time, so that it gets a result', async () => {
    const sent = Array.from({ length: 12 }, (_, index) => scrapes(`s${index}`, 15, { end: 1020 })).flat();
    const site = await new Site(sent, { shards: 8 }).start();
    site.cpu.recordMs = 3;
    await site.runUntil(17);
    expect((await site.pairs()).auditOf(PROD)?.checkedMs).toBeGreaterThan(0);
  });

  test.each<Shape>([{}, { shards: 4 }])('checks around an election without any budget: %j', async (shape) => {
    const site = await new Site(losing(HOLE, 1500, 1530), shape).start({ audit_budget: 0 });
    site.cpu.recordMs = 100;
    await site.runUntil(10);
    // Dedup shows the epoch a round before the election is in the log.
    site.epoch = 2;
    await site.runUntil(11);
    await site.log.log.append([electionOutput({ electedAtMs: T0 + 630_000, previousReplica: 'b' })]);
    await site.runUntil(17);
    expect((await site.pairs()).auditOf(PROD)?.untilMs).toBeGreaterThanOrEqual(T0 + 750_000);
    await site.runUntil(30);
    expect((await site.pairs()).auditOf(PROD)).toMatchObject({ faults: 1, examples: [{ fromMs: T0 + 585_000 }] });
  });

  test('gives way to a busy dedup after an election, and still finds the gap', async () => {
    const site = await new Site(HOLE).start({ audit_budget: 0 });
    site.cpu.recordMs = 50;
    await site.runUntil(11);
    site.epoch = 2;
    await site.log.log.append([electionOutput({ electedAtMs: T0 + 630_000, previousReplica: 'b' })]);
    for (let minute = 12; minute <= 35; minute++) {
      const beforeMs = site.cpu.auditMs;
      site.cpu.usedMs += 20_000;
      await site.runUntil(minute);
      expect(site.cpu.auditMs - beforeMs).toBeLessThan(3000);
    }
    expect((await site.pairs()).auditOf(PROD)).toMatchObject({ faults: 1 });
  });

  test('finds a gap again if it could not store it', async () => {
    const site = await (await new Site(HOLE).start()).runUntil(12);
    site.isLogDown = true;
    await site.runUntil(15);
    site.isLogDown = false;
    await site.runUntil(16);
    expect([await site.metric('failures_total'), hasGaps(await site.pairs())]).toEqual([3, true]);
  });

  test('reads nothing when it is switched off, or nothing arrives', async () => {
    const off = await new Site(HOLE).start({ audit: false });
    const idle = await (await new Site(scrapes('load', 15, { end: 120 })).start()).runUntil(2);
    for (const site of [off, idle]) site.cpu.recordMs = 1;
    await Promise.all([off.runUntil(15), idle.runUntil(15)]);
    expect([off.cpu.auditMs, idle.cpu.auditMs, (await off.pairs()).auditOf(PROD)]).toEqual([0, 0, null]);
  });
});

describe('doctor', () => {
  test('does not pass the audit before it has checked, then says how much, and fails for a fault', async () => {
    const site = await (await new Site(HOLE).start()).runUntil(2);
    expect(await site.doctor()).toMatchObject({ state: 'skipped', summary: 'not checked yet' });
    await site.runUntil(7);
    expect(await site.doctor()).toMatchObject({
      state: 'ok',
      summary: expect.stringMatching(/^no fault in 1 of 1 cluster \(all series for 3m/u),
    });
    await site.runUntil(14);
    expect(await site.doctor()).toMatchObject({ state: 'failing' });
  });

  test('waits for no result that the settings rule out, and still fails for a fault found before', async () => {
    const site = await (await new Site(HOLE).start()).runUntil(2);
    expect(await site.doctor({ audit: false })).toMatchObject({ state: 'ok', summary: 'switched off' });
    expect(await site.doctor({ audit_budget: 0 })).toMatchObject({
      state: 'ok',
      summary: 'set to check only around elections',
    });
    await site.runUntil(14);
    expect(await site.doctor({ audit: false })).toMatchObject({
      state: 'failing',
      summary: expect.stringMatching(/^switched off; before that, \d+ faults? in/u),
    });
  });

  test('names a store that differs by replica, and no other, until each copy has an address of its own', async () => {
    const own = selfScrape(3000).map((one) => (one.at < 300 ? one : { ...one, instance: one.replica }));
    const shared = scrapes('requests_total', 15, { end: 3000 }).map((one) => ({ ...one, instance: 'api:80' }));
    const rule = selfScrape(3000).map((one) => ({ ...one, name: `job:${one.name}`, instance: 'rule' }));
    const site = await (await new Site([...without(own, 'b', 300), ...shared, ...rule]).start()).runUntil(5);
    expect(await site.doctor()).toMatchObject({
      state: 'warning',
      findings: [
        {
          problem: expect.stringMatching(/differ by replica.*: \{job="api", instance="localhost:9090"\}\.$/u),
          paste: expect.stringMatching(/^static_configs:\n.*targets: \[.+, .+\]/u),
        },
      ],
    });
    await site.runUntil(35);
    expect(await site.doctor()).toMatchObject({ state: 'ok' });
  });

  test('does not blame the stores for a replica whose clock is wrong', async () => {
    const sent = scrapes('requests_total', 15).map((one) => ({
      ...one,
      instance: 'api:80',
      time: one.time - (one.replica === 'b' ? 100 : 0),
    }));
    expect(await (await (await new Site(sent).start()).runUntil(12)).doctor()).toMatchObject({ state: 'ok' });
  });
});

test('the scope counts shards and samples of the series as parts, and overlapping spans once', async () => {
  const site = await new Site([], { shards: 2 }).start();
  const result = { ...PROD, shard: 0, fromMs: T0 - 3_600_000, toMs: T0, oneIn: 8, faults: 0, lost: 0, examples: [] };
  const record = { topic: TOPICS.commands, partition: 0, key: null, ...auditRecord.encode(result) };
  await site.log.log.append([record, record]);
  const audit = (await site.pairs()).auditOf(PROD);
  expect(audit && auditScope(audit)).toBe('12 % of the series for 30m of the last 24 h');
  expect(auditScope({ checkedMs: 86_000_000, seriesShare: 1 })).toBe('all series for the last 24 h');
});
