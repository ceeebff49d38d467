import { readdirSync, readFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { topicName } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { launchTandem, runTandem, type TandemPeer, tempDir, until } from '@tandem/testing';

import { write } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { runDoctor } from '../doctor/run-doctor.ts';

const folder = tempDir('backup');
const target = new Recorder();
const running: TandemPeer[] = [];
const acknowledgedMs: number[] = [];
let beforeBackup = 0;
let outcomes: unknown;

function configOf(path: string): string {
  const services = 'alerts: { config_file: am.yml }\nrollup: { rule_files: [rules.yml], alerting: { enabled: true } }';
  return `storage: { path: ${path} }\n${services}\n${forwardTo({ recorder: target })}`;
}

async function start(path: string): Promise<TandemPeer> {
  const tandem = await launchTandem({ command: 'up', dir: folder.path, config: configOf(path) });
  running.push(tandem);
  return tandem;
}

async function log(...args: readonly string[]): Promise<{ readonly code: number | null; readonly output: string }> {
  const { exit, output } = await runTandem(['log', ...args], { cwd: folder.path });
  return { code: exit.code, output };
}

beforeAll(async () => {
  await target.start();
  target.isDown = true;
  await writeFile(join(folder.path, 'am.yml'), 'route: { receiver: none }\nreceivers: [{ name: none }]');
  const rules = [
    { record: 'all:m', expr: 'sum(m)' },
    { alert: 'Always', expr: 'vector(1)' },
  ];
  await writeFile(join(folder.path, 'rules.yml'), JSON.stringify({ groups: [{ name: 'g', interval: '1s', rules }] }));
  const { url } = await start('data');
  const silence = {
    matchers: [{ name: 'a', value: 'b', isRegex: false }],
    createdBy: 'me',
    comment: 'to be restored',
    startsAt: new Date().toISOString(),
    endsAt: new Date(Date.now() + 86_400_000).toISOString(),
  };
  const headers = { 'content-type': 'application/json' };
  await fetch(`${url}/api/v2/silences`, { method: 'POST', headers, body: JSON.stringify(silence) });
  let nextMs = Date.now() - 60_000;
  const send = async (): Promise<void> => {
    const timeMs = nextMs++;
    const { status } = await write(url, { metric: 'm', cluster: 'c', replica: 'a', timestampsMs: [timeMs] });
    if (status === 204) acknowledgedMs.push(timeMs);
  };
  while (acknowledgedMs.length < 20) await send();
  beforeBackup = acknowledgedMs.length;
  const backups = Promise.all([log('backup', 'whole'), log('backup', '--state-only', 'state')]);
  void backups.then((ended) => (outcomes = ended));
  await until(() => send().then(() => outcomes !== undefined), { what: 'the end of the backups' });
  await running.pop()?.stop();
});
afterAll(async () => {
  await Promise.all(running.map((tandem) => tandem.stop()));
  await Promise.all([target.stop(), folder.remove()]);
});

test('a backup under load restores the silences and every sample up to one moment', async () => {
  expect(outcomes).toMatchObject([{ code: 0 }, { code: 0 }]);
  expect(await log('restore', 'whole')).toMatchObject({ code: 1, output: expect.stringContaining('is not empty') });
  const { code, output } = await log('restore', 'whole', '--storage.path=restored', '--json');
  expect([code, JSON.parse(output)]).toMatchObject([0, { ok: true, damage: [] }]);
  target.isDown = false;
  const { url } = await start('restored');
  const lastMs = Date.now();
  await write(url, { metric: 'm', cluster: 'c', replica: 'a', timestampsMs: [lastMs] });
  const arrivedMs = (): number[] => [...target.samples('c').values()].flat().map(({ timestampMs }) => timestampMs);
  await until(() => arrivedMs().includes(lastMs), { what: 'the sample after the restore' });
  const restoredMs = arrivedMs().slice(0, -1);
  expect(restoredMs).toEqual(acknowledgedMs.slice(0, Math.max(beforeBackup, restoredMs.length)));
  expect(await (await fetch(`${url}/api/v2/silences`)).text()).toContain('to be restored');
});

test('a backup of the state has silences and elections, and no samples', async () => {
  const state = await openEmbeddedLog({ path: join(folder.path, 'state', 'log') });
  const kept = state.usage().topics.flatMap(({ topic, bytes }) => (bytes > 0 ? [topic] : []));
  await state.close();
  const names = (...ids: Parameters<typeof topicName>[1][]): string[] => ids.map((id) => topicName('tandem.', id));
  expect(kept).toEqual(expect.arrayContaining(names('silences', 'elections', 'clusters')));
  expect(kept.filter((topic) => names('samples', 'deduped').includes(topic))).toEqual([]);
});

test('after a restore of the state alone, nothing counts as lost', async () => {
  expect((await log('restore', 'state', '--storage.path=from-state')).code).toBe(0);
  const { url } = await start('from-state');
  const lastMs = Date.now() + 1;
  await write(url, { metric: 'after', cluster: 'c', replica: 'a', timestampsMs: [lastMs] });
  await until(() => [...target.samples('c').values()].flat().some(({ timestampMs }) => timestampMs === lastMs), {
    what: 'the sample after the restore',
  });
  expect(await (await fetch(`${url}/metrics`)).text()).not.toMatch(
    /^tandem_\w+(?:retention_records_total|retention_loss)\b.* [1-9]\d*$/mu,
  );
  // Doctor judges the reports of the process, so it must have seen one from after that sample.
  const state = await openEmbeddedLog({ path: join(folder.path, 'from-state', 'log'), access: 'read' });
  const reports = async (): Promise<number> => (await state.bounds(topicName('tandem.', 'instances'), 0)).end;
  const before = await reports();
  await until(async () => (await reports()) > before, { what: 'a report' }).finally(() => state.close());
  const { texts } = await runDoctor(folder.path, configOf('from-state'));
  expect(Object.values(texts).join('\n')).not.toMatch(/retention,? (?:has )?remove|lost to retention/iu);
});

test('verify and doctor name a damaged file and fail, until a repair has listed what is lost', async () => {
  const path = join(folder.path, 'data', 'log');
  const name = readdirSync(path).find((file) => readFileSync(join(path, file)).includes('to be restored')) ?? '';
  const bytes = await readFile(join(path, name));
  const at = bytes.indexOf('to be restored');
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  await writeFile(join(path, name), bytes);
  const { code, states, texts } = await runDoctor(folder.path, '');
  expect([code, states['checksums']]).toEqual([1, 'failing']);
  expect(texts['checksums']).toMatch(new RegExp(`read all .*tandem log repair.*${name}, bytes \\d+ to \\d+`, 'u'));
  expect(await log('verify')).toMatchObject({ code: 1, output: expect.stringContaining(`${name}, bytes `) });
  const repaired = await log('repair');
  expect(repaired).toMatchObject({ code: 0, output: expect.stringMatching(/sound again.*damaged: /su) });
  expect(await log('verify')).toMatchObject({ code: 0, output: expect.stringContaining('no damage') });
});
