import { existsSync, readFileSync } from 'node:fs';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type AlertsPeer, launchAlerts, launchTandem, runTandem, tempDir } from '@tandem/testing';

import { quickConfig } from './alerts-stage.ts';

/** Prints every loaded module to standard error. */
const HOOK = `
import { writeSync } from 'node:fs';
export async function load(url, context, next) {
  writeSync(2, 'loads ' + url + '\\n');
  return next(url, context);
}`;
const REGISTER = `import { register } from 'node:module'; register(${JSON.stringify(dataUrl(HOOK))});`;

const ENV = { NODE_OPTIONS: `--import=${dataUrl(REGISTER)}` };

const folder = tempDir('alerts-startup');
let peer: AlertsPeer;

beforeAll(async () => {
  peer = await launchAlerts({ config: quickConfig('http://127.0.0.1:9/'), dir: folder.path, env: ENV });
});
afterAll(async () => {
  await peer.process.stop();
  await folder.remove();
});

test.each([
  ['the schema of the Tandem configuration', /\/node_modules\/zod\/|\/config\/schema\.ts/u],
  ['the HTTP client of receivers', /\/node_modules\/undici\//u],
  ['the reader of snapshots', /\/node_modules\/protobufjs\/|\/alertmanager\/src\/snapshot\//u],
  ['a driver of Kafka or Redis', /\/src\/(?:kafka|redis)\//u],
  ['the other services', /\/services\/(?:ingest|dedup|forward)\/|\/libs\/remote-write\//u],
  [
    'the code behind the console',
    /\/src\/console\/(?!routes\.ts)|\/operations\/|\/src\/admin\/(?!client\/transport\.ts)|\/services\/pairs\//u,
  ],
  ['the other commands', /\/node_modules\/commander\/|\/program\.ts/u],
])('starting with an embedded log does not load %s', (_what, pattern) => {
  const loaded = loadedBy(peer.process.output.text);
  expect(loaded).toContainEqual(expect.stringMatching(/\/log\/src\/embedded\//u));
  expect(loaded.filter((line) => pattern.test(line))).toEqual([]);
});

test('tandem up gets ready without the HTTP client, the RPC of Avro, cloud libraries, OTLP or unused drivers', async () => {
  const config = 'forward: { targets: [{ name: store, url: "http://127.0.0.1:9/" }] }';
  const up = await launchTandem({ command: 'up', config, env: ENV });
  await up.stop();
  const loaded = loadedBy(up.process.output.text);
  expect(loaded).toContainEqual(expect.stringMatching(/\/remote-write-client\.ts/u));
  const unwanted =
    /\/node_modules\/(?:undici\/|@(?:aws-sdk|azure|smithy)\/|avsc\/lib\/services)|\/src\/(?:kafka|redis|otlp)\//u;
  expect(loaded.filter((line) => unwanted.test(line))).toEqual([]);
});

test('--help loads neither services nor drivers', async () => {
  const { exit, output } = await runTandem(['--help'], { cwd: folder.path, env: ENV });
  expect(exit.code).toBe(0);
  const loaded = loadedBy(output);
  expect(loaded).toContainEqual(expect.stringMatching(/\/src\/program\.ts/u));
  expect(
    loaded.filter((line) =>
      /\/(?:format-yaml|configuration-help|alert-flags|config\/schema)\.ts|\/completion\/(?!cli\.ts)/u.test(line),
    ),
  ).toEqual([]);
  const unwanted =
    /\/src\/(?:embedded|kafka|redis|receivers|client)\/|\/node_modules\/(?:undici|protobufjs)\/|\/services\/\w+\/src\/(?:index|ingest|dedup|forward|rollup|alerts)\.ts/u;
  expect(loaded.filter((line) => unwanted.test(line))).toEqual([]);
});

/** Lists the loaded modules, expanding each bundle chunk to the sources in its source map. */
function loadedBy(output: string): readonly string[] {
  return [...output.matchAll(/^loads (.*)$/gmu)].flatMap(([, url = '']) => {
    if (!url.includes('/dist/bundle/') || !existsSync(new URL(`${url}.map`))) return [url];
    const { sources } = JSON.parse(readFileSync(new URL(`${url}.map`), 'utf8')) as { sources: readonly string[] };
    return sources.map((source) => new URL(source, url).href);
  });
}

function dataUrl(code: string): string {
  return `data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;
}
