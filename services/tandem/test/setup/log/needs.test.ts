import { expect, test } from '@jest/globals';
import { encodeRegistry } from '@tandem/admin/log/target-registry';

import { configFromText } from '../../../src/setup/config/load.ts';
import { needsOf, type Readers } from '../../../src/setup/log/needs.ts';

const STORE = 'forward: { targets: [{ name: store, url: "http://127.0.0.1:1/write" }] }\n';
const RULES = 'rollup: { rule_files: [rules.yml] }\n';
const ALERTING = 'rollup: { rule_files: [rules.yml], alerting: { enabled: true, silent_cluster: { hold: 3h } } }\n';
const MINUTE_MS = 60_000;

interface Situation extends Partial<Pick<Readers, 'services' | 'layoutVersion' | 'rulesLookbackMs'>> {
  readonly config?: string;
  readonly share?: number;
  readonly reloaded?: string;
  readonly running?: readonly string[];
  readonly stopped?: readonly string[];
}

function needs(topic: string, { config = STORE, reloaded = config, running = [], stopped = [], ...rest }: Situation) {
  const readers = { initial: configFromText(config), current: () => configFromText(reloaded) };
  const known = [...running, ...stopped].map((name) => ({
    group: `tandem.${name}`,
    hasMembers: running.includes(name),
  }));
  return needsOf({ services: ['ingest', 'dedup', 'forward'], layoutVersion: 0, ...readers, ...rest })(
    `tandem.${topic}`,
    known,
    rest.share ?? 0,
  );
}

test('a renamed target holds its samples under its first name', () => {
  const config = configFromText(STORE);
  const needsNow = needsOf({ services: ['forward'], layoutVersion: 0, initial: config, current: () => config });
  const renamed = {
    id: 'first',
    name: 'store',
    store: '',
    place: '',
    address: '',
    host: '',
    isRemoved: false,
    startFrom: '',
    startMs: 0,
  };
  expect(needsNow('tandem.deduped', [], 0, () => encodeRegistry([renamed]))).toMatchObject({
    groups: ['tandem.forward.first'],
    shownAs: new Map([['tandem.forward.first', 'tandem.forward.store']]),
  });
});

// prettier-ignore
test.each<[string, string, Situation, readonly string[] | undefined]>([
  ['dedup holds samples before its first start', 'samples', { services: ['ingest'] }, ['dedup']],
  ['the elector holds heartbeats', 'heartbeats', {}, ['dedup-elect']],
  ['a target holds its samples before its first start', 'deduped', {}, ['forward.store']],
  ['a target that a reload adds holds them', 'deduped', { config: '', reloaded: STORE }, ['forward.store']],
  ['a removed target holds nothing', 'deduped', { reloaded: '', stopped: ['forward.store'] }, []],
  ['a target of another running process holds them', 'deduped', { running: ['forward.b'] }, ['forward.store', 'forward.b']],
  ['a process without forward releases no target', 'deduped', { config: '', services: ['ingest'], stopped: ['forward.b'] }, ['forward.b']],
  ['a process without forward waits for its first start', 'deduped', { config: '', services: ['dedup'] }, ['forward']],
  ['a running replay holds them', 'deduped', { running: ['forward-replay.store.1'] }, ['forward.store', 'forward-replay.store.1']],
  ['an ended replay holds nothing', 'deduped', { services: ['ingest'], stopped: ['forward-replay.store.1'] }, ['forward.store']],
  ['stopped rollup holds them', 'deduped', { config: RULES, stopped: ['rollup'] }, ['rollup']],
  ['removed rules hold nothing', 'deduped', { config: '', stopped: ['rollup'] }, []],
  ['rollup holds its partial results', 'partials', { config: RULES }, ['rollup-merge']],
  ['a target holds the results of rules', 'rollups', { config: STORE + RULES }, ['forward.store']],
  ['it still does after a reload without them', 'rollups', { config: STORE + RULES, reloaded: STORE }, ['forward.store']],
  ['the notifier holds the snapshots of alerts before its first start', 'rollups', { config: ALERTING }, ['rollup-notifier']],
  ['it lets go once alerting is off', 'rollups', { config: RULES, services: ['rollup'], stopped: ['rollup-notifier'] }, []],
  ['the active layout is held', 'deduped.v2', { layoutVersion: 2 }, ['forward.store']],
  ['a layout that this process has not seen yet is held', 'samples.v1', {}, ['dedup']],
  ['a drained layout is not', 'deduped.v1', { layoutVersion: 2, running: ['rollup'] }, []],
  ['running dedup lets go of old tallies', 'tallies', {}, []],
  ['no other process does', 'tallies', { services: ['ingest'] }, undefined],
  ['a few rejects never give way', 'rejects', { share: 0.25 }, undefined],
  ['rejects that crowd out the samples do', 'rejects', { share: 0.26 }, []],
  ...['ledger', 'commands', 'notifications'].flatMap((topic): [string, string, Situation, [] | undefined][] => [
    [`a small ${topic} never gives way`, topic, { share: 0.25 }, undefined],
    [`a ${topic} that crowds out the samples does`, topic, { share: 0.26 }, []],
  ]),
  ...['silences', 'nflog', 'windows', 'elections', 'clusters.v1'].map(
    (topic): [string, string, Situation, undefined] => [`${topic} never gives way`, topic, { share: 1 }, undefined],
  ),
])('%s', (_name, topic, situation, groups) => {
  expect(needs(topic, situation)?.groups).toEqual(groups?.map((group) => `tandem.${group}`));
});

// prettier-ignore
test.each<[string, string, Situation, number]>([
  ['the merge and the audit', 'samples', {}, 22],
  ['a takeover', 'deduped', { config: 'dedup: { replay_window: 45m }' }, 45],
  ['the rules that run here', 'deduped', { config: RULES, rulesLookbackMs: () => 40 * MINUTE_MS }, 40],
  ['any rule that may run elsewhere', 'deduped', { config: RULES }, 62],
  ['the first scrape of /federate', 'deduped', { config: 'rollup: { federate: { lookback: 50m } }' }, 52],
  ['/federate', 'rollups', { config: 'rollup: { federate: { lookback: 8m } }' }, 10],
  ['the alerts of a silent cluster', 'rollups', { config: ALERTING }, 182],
  ['a retry of rejects', 'rejects', { share: 1 }, 7 * 24 * 60],
])('delivered records are kept for %s', (_name, topic, situation, minutes) => {
  expect(needs(topic, situation)?.keepMs).toBe(minutes * MINUTE_MS);
});

const TWO_STORES = STORE.replace('}]', '}, { name: b, url: "http://127.0.0.1:2/write" }]');
const whenFull = (value: string): string => `storage: { when_full: ${value} }`;

// prettier-ignore
test.each<[string, string, Situation, readonly string[]]>([
  ['a store yields to rules', 'deduped', { config: STORE + RULES }, ['forward.store']],
  ['and to another store', 'deduped', { config: TWO_STORES }, ['forward.store', 'forward.b']],
  ['and to one that a reload adds', 'deduped', { reloaded: TWO_STORES }, ['forward.store', 'forward.b']],
  ['and to that of another process', 'deduped', { running: ['forward.b'] }, ['forward.store', 'forward.b']],
  ['and to the rules of another process', 'deduped', { running: ['rollup'] }, ['forward.store']],
  ['the only store does not yield, so that senders retry', 'deduped', { running: ['forward.store'] }, []],
  ['not even to its replay', 'deduped', { running: ['forward-replay.store.1'] }, ['forward-replay.store.1']],
  ['it does with drop-oldest', 'deduped', { config: STORE + whenFull('drop-oldest') }, ['forward.store']],
  ['no store does with refuse', 'deduped', { config: TWO_STORES + RULES + whenFull('refuse') }, []],
  ['dedup never does', 'samples', { config: STORE + RULES }, []],
])('in a full log %s', (_name, topic, situation, groups) => {
  expect(needs(topic, situation)?.yielding).toEqual(groups.map((group) => `tandem.${group}`));
});

test.each([
  ['the only store keeps', STORE, true],
  ['a store beside rules loses', STORE + RULES, false],
  ['with refuse, a store loses', STORE + whenFull('refuse'), false],
])('in a full log %s a backlog that is older than the retention time', (_name, config, isKept) => {
  for (const topic of ['samples', 'deduped']) expect(needs(topic, { config })?.keepsExpired).toBe(isKept);
});

test.each([
  ['{}', true],
  ['{ samples_retention_time: 6h }', true],
  ['{ samples_retention_size: 1GiB }', true],
  ['{ keep_backlog: false }', false],
])('with the stream %s, a backlog outlasts six hours: %s', (stream, isKept) => {
  expect(configFromText(`stream: ${stream}`).stream).toMatchObject({
    samples_retention_time: 360 * MINUTE_MS,
    keep_backlog: isKept,
  });
});
