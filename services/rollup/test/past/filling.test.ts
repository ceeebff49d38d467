import { once } from 'node:events';

import { afterEach, describe, expect, test } from '@jest/globals';
import type { ReadRequest } from '@tandem/log';
import { isFederated } from '@tandem/records';
import { until } from '@tandem/testing';

import { snapshotsIn, summaryOf } from '../alerting/alerting-pipeline.ts';
import { MINUTE, START_MS } from '../pipeline.ts';
import { Scraped } from './new-rules.ts';

/** A log whose oldest samples are slow to read. */
class SlowPast extends Scraped {
  readonly #slow = new AbortController();

  constructor(...groups: readonly object[]) {
    super(...groups);
    const { signal: isFast } = this.#slow;
    // Only the filler reads that far back.
    const isOfFiller = ({ topic, from, maxBatchBytes }: ReadRequest): boolean =>
      this.minute >= EDITED_AT && ['deduped', 'rollups'].includes(topic) && from === 0 && maxBatchBytes !== 1;
    this.read = async function* (memory, request) {
      const ended = AbortSignal.any([isFast, request.signal ?? isFast]);
      if (isOfFiller(request) && !ended.aborted) await once(ended, 'abort');
      yield* memory.read(request);
    };
  }

  /** Lets the filler finish, a second after the last evaluation. */
  async fill(): Promise<void> {
    this.nowMs += 1000;
    this.#slow.abort();
    const decoder = new TextDecoder();
    const isFill = (key: Uint8Array | null): boolean => /^coverage.*\d$/u.test(decoder.decode(key ?? undefined));
    await until(() => this.storage.partition('window-index', 0).records.some(({ key }) => isFill(key)), {
      what: 'the fill',
      intervalMs: 5,
    });
  }

  /** What stores and `/federate` have got of a metric after a minute, as `minute: value`. */
  stored(metric: string, after = EDITED_AT): readonly string[] {
    return [...this.recorded(isFederated)]
      .filter(([key]) => key.includes(` ${metric} `) && Number.parseFloat(key) > after)
      .sort(([a], [b]) => Number.parseFloat(a) - Number.parseFloat(b))
      .map(([key, values]) => `${Math.round(Number.parseFloat(key))}: ${values.join()}`);
  }

  problemOf(name: string): string | undefined {
    return this.reports
      .flat()
      .flatMap(({ rules }) => rules)
      .find((rule) => rule.name === name)?.lastError;
  }

  get alerts(): readonly string[] {
    return [...new Set(snapshotsIn(this).flatMap(({ rules }) => rules.flatMap(({ alerts }) => alerts.map(summaryOf))))];
  }
}

const EDITED_AT = 80;
const group = (name: string, ...rules: readonly object[]): object => ({ name, rules });
const scrapes = (expr: string): object => ({ record: 'scrapes', expr });

let log: SlowPast;
afterEach(() => log.endAll());

async function runWith(...groups: readonly object[]): Promise<void> {
  log = new SlowPast(...groups);
  await log.startInstance();
  await log.runUntil(10);
  await log.runUntil(EDITED_AT);
}

describe('while the log is read for a new window', () => {
  test('the rules that depend on it record nothing, say why, and then have all of it', async () => {
    const expressions = {
      raw: 'count_over_time(up[3h])',
      // The first result of `kept` is that of the second minute.
      recorded: 'count_over_time(kept[3h]) + 1',
      steps: 'count_over_time(disk_ratio[3h:1m])',
      reader: 'raw + 0',
    };
    const names = Object.keys(expressions);
    const rules = Object.entries(expressions).map(([record, expr]) => ({ record, expr }));
    await runWith();
    await log.restartWith(group('added', ...rules, { record: 'short', expr: 'up' }));
    await log.runUntil(81);
    expect(log.stored('short')).toEqual(['81: 1']);
    for (const name of names) expect(log.problemOf(name)).toMatch(/being read from the log/u);
    await log.fill();
    await log.untilIncomplete();
    await log.runUntil(83);
    for (const name of names)
      expect([log.stored(name), log.problemOf(name)]).toEqual([['82: 82', '83: 83'], undefined]);
  });

  test.each(['reloadWith', 'restartWith'] as const)('the series of an edited rule do not end: %s', async (change) => {
    const rulesOver = (range: string): object =>
      group('edited', scrapes(`count_over_time(up[${range}])`), {
        record: 'few',
        expr: `count_over_time(up[${range}]) < 70`,
      });
    await runWith(rulesOver('5m'));
    await log[change](rulesOver('3h'));
    await log.runUntil(86);
    expect(log.stored('scrapes').filter((sample) => !sample.endsWith(': 5'))).toEqual([]);
    expect(log.stored('few')).toEqual(log.stored('scrapes'));
    await log.fill();
    await log.runUntil(88);
    expect(log.stored('scrapes', 86)).toEqual(['87: 87', '88: 88']);
    expect(log.stored('few', 86)).toEqual(['87: stale']);
  });

  test('alerts read its results, also after a restart, and no recorded range has them', async () => {
    const groups = [
      group(
        'before',
        { alert: 'Full', expr: 'disk > 0.9' },
        { alert: 'Stays', expr: 'max_over_time(disk[9m] offset 2m) > 0.9' },
      ),
      group(
        'added',
        { record: 'disk', expr: 'max_over_time(disk_ratio[3h])' },
        scrapes('count_over_time(up[3h])'),
        { record: 'least', expr: 'min_over_time(scrapes[2m])' },
        { record: 'early', expr: `max_over_time(disk_ratio[3h]) and on () vector(time()) < ${secondOf(83)}` },
        { alert: 'Early', expr: 'early offset 1s' },
      ),
    ];
    await runWith();
    await log.restartWith(...groups);
    await log.runUntil(84);
    await log.restartWith(...groups);
    await log.runUntil(85);
    await log.fill();
    await log.runUntil(89);
    expect(log.fired).toEqual({ Full: 82, Stays: 83, Early: 82 });
    expect(log.alerts.filter((alert) => alert.includes('resolved'))).toEqual(['Early a resolved 82 82 84']);
    expect([log.stored('least'), log.stored('early')]).toEqual([['89: 88'], []]);
  });
});

describe('a window that reaches further back than the log', () => {
  async function add(...rules: readonly object[]): Promise<void> {
    await runWith();
    await log.restartWith(group('added', ...rules));
    await log.runUntil(81);
    log.forget(12);
    await log.fill();
    await log.runUntil(82);
  }

  test('has no results until it is full, and the rule says so', async () => {
    await add(
      scrapes('count_over_time(up[3h])'),
      { record: 'recorded', expr: 'count_over_time(kept[3h])' },
      { record: 'steps', expr: 'count_over_time(disk_ratio[3h:1m])' },
      { record: 'least', expr: 'min_over_time(scrapes[2h])' },
    );
    expect(log.problemOf('scrapes')).toMatch(/reaches further back than the log/u);
    await until(() => (log.reported('incompleteUntil')['steps'] ?? Infinity) < 230, {
      what: 'the steps',
      intervalMs: 5,
    });
    await log.runUntil(83);
    await log.runUntil(195);
    await log.runUntil(315);
    const valuesOf = (name: string): readonly string[] => [
      ...new Set(log.stored(name).map((sample) => sample.replace(/.*: /u, ''))),
    ];
    expect(['scrapes', 'recorded', 'steps', 'least'].map(valuesOf)).toEqual([['180'], ['180'], ['180'], ['180']]);
    expect(log.stored('scrapes')[0]).toBe('192: 180');
  });

  test('has them at once if its series are as new as it is, as in Prometheus', async () => {
    await add({ record: 'new', expr: 'up' }, scrapes('count_over_time(new[30d])'), {
      record: 'steps',
      expr: 'count_over_time(new[30d:1m]) > 0',
    });
    const hasBoth = async (): Promise<boolean> => {
      await log.runUntil(log.minute + 1);
      return log.stored('scrapes').length > 0 && log.stored('steps').length > 0;
    };
    await until(hasBoth, { what: 'their results', intervalMs: 30 });
    expect(log.stored('scrapes').at(-1)).toBe(`${log.minute}: ${log.minute - EDITED_AT}`);
  });
});

function secondOf(minute: number): number {
  return (START_MS + minute * MINUTE) / 1000;
}
