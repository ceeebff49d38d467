import { createHash } from 'node:crypto';

import { beforeEach, expect, test } from '@jest/globals';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { ruleConfigOf } from '@tandem/rollup/setup';
import { type FilesVersion, filesVersionOf, readRules, SharedFiles, withFilesVersion } from '@tandem/rule-sources';
import type { PlannedGroup } from '@tandem/rules/groups';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { configFromText } from '../../../src/setup/config/load.ts';

const TOPIC = 'rule-sets';
const CONFIG = ruleConfigOf(configFromText('rollup: { alerting: { enabled: true } }'));
const { signal } = new AbortController();

let storage: MemoryLogStorage;
let running: SharedFiles[];

beforeEach(() => {
  storage = new MemoryLogStorage();
  storage.create({ name: TOPIC, partitions: 1, policy: 'compact', maxRecordBytes: 1 << 20 });
  running = [];
});

/** @param exprs the expression of each rule, with commas between them */
function filesOf(exprs: string, { path = '/etc/a.yml', name = 'team', comment = '' } = {}): FilesVersion {
  const rules = exprs.split(',').map((expr) => ({ alert: 'Down', expr }));
  const text = `${JSON.stringify({ groups: [{ name, rules }] })}\n# ${comment}`;
  const seen = { files: new Map([[path, [path]]]), texts: new Map([[path, text]]) };
  return filesVersionOf({ ...CONFIG, rollup: { ...CONFIG.rollup, rule_files: [path] }, seen }, undefined);
}

async function start(version: FilesVersion, { isStandIn = false, topic = TOPIC } = {}): Promise<SharedFiles> {
  const isHeld = (hash: string): Promise<boolean> => Promise.resolve(running.some(({ ownHash }) => ownHash === hash));
  const isAbandoned = async (hash: string): Promise<boolean> => !(await isHeld(hash));
  const options = { log: new MemoryLog(storage), topic, logger: NO_LOGGER, config: () => CONFIG, isHeld, isAbandoned };
  const instance = new SharedFiles(options, version, isStandIn);
  running.push(instance);
  if (topic === TOPIC) await instance.look(signal);
  return instance;
}

function groupOf(version: FilesVersion): PlannedGroup | undefined {
  return readRules(withFilesVersion(CONFIG, version), NO_LOGGER).groups[0];
}

const exprOf = (version: FilesVersion): string | undefined =>
  groupOf(version)
    ?.rules.map(({ rule }) => rule.text)
    .join();

/** Lets each instance look twice, and returns the expression that it then runs. */
async function settled(): Promise<readonly unknown[]> {
  for (const instance of [...running, ...running]) await instance.look(signal);
  return running.map(({ inForce }) => exprOf(inForce));
}

test('all instances run the files of a start that only adds rules, and those of any reload', async () => {
  const first = await start(filesOf('a'));
  await start(filesOf('a,b'));
  expect(await settled()).toEqual(['a,b', 'a,b']);
  expect(first.offer(filesOf('c'))).toBe(true);
  expect(await settled()).toEqual(['c', 'c']);
});

test.each(['a', 'a,c'])('a start with %s takes no rule away while another instance has it', async (exprs) => {
  await start(filesOf('a,b'));
  await start(filesOf(exprs));
  expect(await settled()).toEqual(['a,b', 'a,b']);
  running.shift();
  expect(await settled()).toEqual([exprs]);
});

test('nor do the reloads that bring it the missing files one by one, while one that removes a rule does', async () => {
  await start(filesOf('a,b,c'));
  const second = await start(filesOf('a'));
  second.offer(filesOf('a,b'));
  expect(await settled()).toEqual(['a,b,c', 'a,b,c']);
  second.offer(filesOf('b'));
  expect(await settled()).toEqual(['b', 'b']);
});

test('the only instance runs its edited files from its start', async () => {
  await start(filesOf('a'));
  running = [];
  expect(exprOf((await start(filesOf('b'))).inForce)).toBe('b');
});

test('a reload of files that have not changed takes back no edit of another instance', async () => {
  const first = await start(filesOf('a'));
  await start(filesOf('a,b'));
  expect(first.offer(filesOf('a'))).toBe(false);
  expect(await settled()).toEqual(['a,b', 'a,b']);
});

test('files that no running instance has any more are withdrawn', async () => {
  await start(filesOf('a'));
  await start(filesOf('a,b'));
  await settled();
  running.pop();
  expect(await settled()).toEqual(['a']);
});

test('another path and another name change no id of a group, and the same text elsewhere is not withdrawn', async () => {
  const first = await start(filesOf('a'));
  const { id } = groupOf(first.inForce) ?? {};
  await start(filesOf('a', { path: '/srv/b.yml' }));
  running.pop();
  await settled();
  expect(groupOf(first.inForce)).toMatchObject({ id, group: { file: '/srv/b.yml' } });
  first.offer(filesOf('a', { name: 'renamed' }));
  await settled();
  const later = await start(filesOf('a', { name: 'renamed' }));
  expect(groupOf(later.inForce)).toMatchObject({ id, group: { file: '/etc/a.yml', name: 'renamed' } });
});

test('an instance whose files were refused runs those of the log, and its last good copy only without any', async () => {
  await start(filesOf('old'), { isStandIn: true });
  expect(await settled()).toEqual(['old']);
  running = [];
  await start(filesOf('new'));
  running = [];
  await start(filesOf('old'), { isStandIn: true });
  expect(await settled()).toEqual(['new']);
});

test('files that an instance cannot run leave its rules as they are', async () => {
  await start(filesOf('a'));
  await start(filesOf('sum('));
  await running[0]?.look(signal);
  expect(running.slice(0, 1).map(({ inForce }) => exprOf(inForce))).toEqual(['a']);
});

test('an instance that starts finds the last three earlier versions', async () => {
  const first = await start(filesOf('a'));
  for (const expr of ['b', 'c', 'd', 'b']) {
    first.offer(filesOf(expr));
    await settled();
  }
  running = [];
  expect((await start(filesOf('e'))).earlier.map(({ value }) => exprOf(value))).toEqual(['c', 'd', 'b']);
});

test('files that are too large for the log run where they were read', async () => {
  const noise = Array.from({ length: 40_000 }, (_, at) => createHash('sha256').update(String(at)).digest('base64'));
  const only = await start(filesOf('a'));
  only.offer(filesOf('b', { comment: noise.join('') }));
  expect(await settled()).toEqual(['b']);
});

test('a reload takes effect although the topic is gone, and the failure is reported', async () => {
  const only = await start(filesOf('a'), { topic: 'deleted' });
  only.offer(filesOf('b'));
  await expect(only.look(signal)).rejects.toMatchObject({ reason: 'unknown-topic' });
  expect(exprOf(only.inForce)).toBe('b');
});
