import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';
import { ScriptedServer } from '@tandem/testing';

import { MINUTE, Pipeline, START_MS } from '../pipeline.ts';
import { runBackfill } from './run-backfill.ts';

type Answer = Awaited<ReturnType<ScriptedServer['answer']>>;

const store = new ScriptedServer();
const asked: { readonly query: string; readonly timeMs: number }[] = [];

beforeAll(() => store.start());
beforeEach(() => void asked.splice(0));
afterAll(() => store.stop());

function pipelineOf(...expressions: readonly string[]): Pipeline {
  return new Pipeline({
    groups: [{ name: 'all', rules: expressions.map((expr, at) => ({ record: `r${at}`, expr })) }],
  });
}

function matrix(values: readonly unknown[], more: object = {}): Answer {
  const data = { resultType: 'matrix', result: values.length === 0 ? [] : [{ metric: { __name__: 'a' }, values }] };
  return { status: 200, body: JSON.stringify({ status: 'success', data, ...more }) };
}

/** Answers with a sample for each minute. As in Prometheus 2, the range includes its start. */
function samples(timeMs: number, rangeMs: number): Answer {
  const times = Array.from({ length: 31 }, (_, at) => (Math.floor(timeMs / MINUTE) - 30 + at) * MINUTE);
  return matrix(times.filter((each) => each >= timeMs - rangeMs).map((each) => [each / 1000, '1']));
}

function answerWith(answer: (timeMs: number, rangeMs: number) => Answer): void {
  store.answer = ({ body }) => {
    const form = new URLSearchParams(body.toString());
    const query = form.get('query') ?? '';
    const timeMs = Number(form.get('time') ?? form.get('end')) * 1000;
    if (query === 'vector(NaN)') return matrix([[timeMs / 1000, 'NaN']]);
    // These pipelines have no stream, so a backfill also asks which series go on at present.
    if (timeMs <= START_MS && timeMs > START_MS - 10 * MINUTE) return matrix([]);
    asked.push({ query, timeMs });
    return answer(timeMs, Number(/\[(\d+)ms\]/u.exec(query)?.[1]));
  };
}

test('each selector is read once, as far back as its longest window', async () => {
  answerWith(samples);
  const rules = ['rate(a[2h])', 'rate(a{code="500"}[2h])', 'rate(b{code="500"}[5h])', 'rate(b[3h])', 'rate(c[1h])'];
  await runBackfill(pipelineOf(...rules), store.url);
  const counts = new Map<string, number>();
  for (const { query } of asked) counts.set(query, (counts.get(query) ?? 0) + 1);
  expect(Object.fromEntries(counts)).toEqual({
    '{__name__="a"}[1800000ms]': 4,
    '{__name__="b"}[1800000ms]': 6,
    '{__name__="b",code="500"}[1800000ms]': 10,
  });
});

test('a range that is over a limit is divided, and the start of a closed range is not counted twice', async () => {
  const error = 'query processing would load too many samples into memory in query execution';
  const refusal = { status: 422, body: JSON.stringify({ status: 'error', error }) };
  answerWith((timeMs, rangeMs) => (rangeMs > 10 * MINUTE ? refusal : samples(timeMs, rangeMs)));
  expect(await runBackfill(pipelineOf('rate(a[2h])'), store.url)).toMatchObject({ samples: 120 });
  expect(asked).toHaveLength(2 + 4 * 4);
  answerWith(() => refusal);
  await expect(runBackfill(pipelineOf('rate(a[2h])'), store.url)).rejects.toThrow(`it answered 422: ${error}`);
});

test('an answer that is too long to hold is asked for in pieces', async () => {
  answerWith((timeMs, rangeMs) =>
    asked.length === 1 ? { status: 200, body: ' '.repeat(33 << 20) } : samples(timeMs, rangeMs),
  );
  expect(await runBackfill(pipelineOf('rate(a[2h])'), store.url)).toMatchObject({ samples: 120 });
});

test.each<[string, Answer]>([
  ['Prometheus', { status: 503, body: '{"status":"error","error":"query timed out in expression evaluation"}' }],
  ['a store written in Go', { status: 500, body: 'context deadline exceeded' }],
  ['a proxy', { status: 504 }],
])('a query that %s gives up on is divided, not repeated', async (_name, timeout) => {
  answerWith((timeMs, rangeMs) => (rangeMs > 10 * MINUTE ? timeout : samples(timeMs, rangeMs)));
  expect(await runBackfill(pipelineOf('rate(a[2h])'), store.url)).toMatchObject({ samples: 120 });
  expect(asked).toHaveLength(2 + 4 * 4);
});

test('after a time of timeouts, the shortest range is retried and the ranges grow again', async () => {
  const timeout = { status: 504, headers: { 'retry-after': '0' } };
  answerWith((timeMs, rangeMs) => (asked.length <= 10 ? timeout : samples(timeMs, rangeMs)));
  expect(await runBackfill(pipelineOf('rate(a[2h])'), store.url)).toMatchObject({ samples: 120 });
  // Ranges that stayed at 7 seconds would take a thousand queries.
  expect(asked.length).toBeLessThan(200);
});

test('the time that the store lacks is reported for each selector', async () => {
  const pipeline = pipelineOf('rate(a[3h])', 'rate(b[3h])');
  const firstMs = (): number => (asked[0]?.timeMs ?? 0) - 30 * MINUTE;
  const lacks = (): number => (asked.at(-1)?.query.includes('"a"') === true ? 60 : 90) * MINUTE;
  answerWith((timeMs, rangeMs) => (timeMs <= firstMs() + lacks() ? matrix([]) : samples(timeMs, rangeMs)));
  const { fromMs, gaps, spansUnfilled } = await runBackfill(pipeline, store.url);
  expect(spansUnfilled).toBe(2);
  expect(Object.fromEntries(gaps.map(({ query, ranges }) => [query, ranges]))).toEqual({
    '{__name__="a"}': [{ fromMs, toMs: fromMs + 60 * MINUTE }],
    '{__name__="b"}': [{ fromMs, toMs: fromMs + 90 * MINUTE }],
  });
});

test('429 and 5xx are retried', async () => {
  const failures = [429, 503].map((status) => ({ status, headers: { 'retry-after': '0' } }));
  answerWith((timeMs, rangeMs) => failures.shift() ?? samples(timeMs, rangeMs));
  expect(await runBackfill(pipelineOf('rate(a[2h])'), store.url)).toMatchObject({ samples: 120 });
});

test('it goes on until it has caught up with the clock', async () => {
  const pipeline = pipelineOf('rate(a[2h])');
  answerWith((timeMs, rangeMs) => {
    pipeline.nowMs = START_MS + 60 * MINUTE;
    return samples(timeMs, rangeMs);
  });
  expect(await runBackfill(pipeline, store.url)).toMatchObject({ samples: 180 });
});

test('an empty store is reported, and neither it nor another tenant blocks a later run', async () => {
  const pipeline = pipelineOf('rate(a[2h])');
  answerWith(() => matrix([]));
  expect(await runBackfill(pipeline, store.url)).toMatchObject({
    gaps: [{ query: '{__name__="a"}' }],
    spansUnfilled: 4,
  });
  answerWith(samples);
  expect(await runBackfill(pipeline, store.url, { tenant: 'other' })).toMatchObject({ samples: 120 });
  expect(await runBackfill(pipeline, store.url)).toMatchObject({ samples: 120, gaps: [], warnings: [] });
});

test('a rule is evaluated only where the store lacks its samples, unless that is asked for', async () => {
  answerWith((timeMs, rangeMs) =>
    Number.isNaN(rangeMs)
      ? matrix([])
      : matrix(Array.from({ length: 32 }, (_, at) => [(timeMs - (31 - at) * MINUTE) / 1000 - 7, '1'])),
  );
  const evaluations = async (usesRecorded: boolean): Promise<number> => {
    await runBackfill(pipelineOf('sum(a)', 'avg_over_time(r0[2h])'), store.url, { usesRecorded, isForced: true });
    return asked.splice(0).filter(({ query }) => query === 'sum(a)').length;
  };
  expect([await evaluations(true), await evaluations(false)]).toEqual([0, 4]);
});

test('rules that each read the one before twice are refused before the store is asked', async () => {
  const chain = Array.from({ length: 40 }, (_, at) => `r${at} + r${at}`);
  const pipeline = pipelineOf('sum(a)', ...chain, 'avg_over_time(r40[2h])');
  await expect(runBackfill(pipeline, store.url)).rejects.toMatchObject({
    code: 'TANDEM_BACKFILL_QUERY',
    message: expect.stringMatching(/^cannot backfill "r(\d+) \+ r\1": .* longer than 10 MiB$/u),
  });
  expect(asked).toEqual([]);
});

test('recorded series with a label that their rule does not give are refused, unless that is overridden', async () => {
  const metric = { __name__: 'r0', cluster: 'eu' };
  answerWith((timeMs, rangeMs) => {
    const values = [[timeMs / 1000, '1']];
    return matrix(
      values,
      Number.isNaN(rangeMs) ? {} : { data: { resultType: 'matrix', result: [{ metric, values }] } },
    );
  });
  const pipeline = pipelineOf('sum(a)', 'avg_over_time(r0[2h])');
  const message = 'it has {__name__="r0",cluster="eu"}, and the rule gives {__name__="r0"}; use --reevaluate';
  await expect(runBackfill(pipeline, store.url)).rejects.toThrow(message);
  expect(await runBackfill(pipeline, store.url, { isForced: true })).toMatchObject({ finished: true });
});

test.each<[string, (seconds: number) => Answer, string]>([
  ['a web page', () => ({ status: 200, body: '<html>\nlog in' }), 'not that of a Prometheus query API'],
  ['a wrong path', () => ({ status: 404 }), '404 (--url is the part before /api/v1/query)'],
  ['a lasting outage', () => ({ status: 500, headers: { 'retry-after': '0' }, body: 'down' }), 'it answered 500: down'],
  ['a warning', () => matrix([], { warnings: ['a store is down'] }), 'may be incomplete: "a store is down"'],
  ['a partial answer', () => matrix([], { isPartial: true }), 'its answer is partial'],
  ['a bad value', (seconds) => matrix([[seconds, 'many']]), 'expected a number in quotes'],
  ['a bad time', () => matrix([['noon', '1']]), 'expected a time in seconds'],
  ['samples out of order', (seconds) => matrix([seconds, seconds - 60].map((time) => [time, '1'])), 'out of order'],
  ['moved steps', (seconds) => matrix([[seconds - 1, '1']]), 'it moved the steps'],
])('%s ends the run, and nothing is written', async (_name, answer, message) => {
  const pipeline = pipelineOf('max_over_time(a[2h:1m])');
  answerWith((timeMs) => answer(timeMs / 1000));
  await expect(runBackfill(pipeline, store.url)).rejects.toThrow(message);
  expect(pipeline.storage.partition('window-index', 0).records).toEqual([]);
});
