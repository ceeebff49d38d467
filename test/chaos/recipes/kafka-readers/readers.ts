// Other programs that read a topic. kcat, Python and Telegraf are set up with the manual's own words.
import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import {
  acquireBinary,
  freePort,
  kafkaDependencies,
  launch,
  type LaunchedProcess,
  type LaunchOptions,
  mavenArtifacts,
  program,
  type Requirement,
  ROOT,
  runToEnd,
  TOOLS_CACHE,
} from '@tandem/testing';

import { TELEGRAF } from '../telegraf-build.ts';

export interface ReadSample {
  readonly labels: Readonly<Record<string, string>>;
  readonly timestampMs: number;
  readonly value: number;
}

export interface Reader {
  readonly process: LaunchedProcess;
  /** What it has read so far, in order. */
  samples(): readonly ReadSample[];
}

export interface Source {
  readonly broker: string;
  readonly topic: string;
  readonly registryUrl: string;
  readonly dir: string;
}

interface JsonSample {
  readonly labels: ReadSample['labels'];
  readonly timestamp: string;
  readonly value: string;
}

const KCAT = { binary: 'kcat', debianPackage: 'kcat' };
const PYTHON_CLIENT = 'confluent-kafka[avro,schemaregistry]==2.16.2';
const PAGE = readFileSync(join(ROOT, 'docs/samples/kafka-topics.md'), 'utf8');

export const READERS: readonly Requirement[] = [
  program(KCAT),
  program(TELEGRAF),
  { name: 'confluent-kafka', acquire: python },
  { name: 'kafka-connect', acquire: connectJars },
];

/** Returns the manual's code in a language, with the addresses of this run. */
function documented(language: string, { broker, topic, registryUrl }: Source): string {
  const [, code = ''] = new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 'su').exec(PAGE) ?? [];
  return code
    .replaceAll('kafka:9092', broker)
    .replaceAll('http://registry:8081', registryUrl)
    .replaceAll(/"metrics(?:-avro)?"/gu, `"${topic}"`);
}

async function python(): Promise<string> {
  const folder = join(TOOLS_CACHE, PYTHON_CLIENT.replaceAll(/[^\w.-]/gu, '-'));
  const command = join(folder, 'bin', 'python');
  if (existsSync(join(folder, 'complete'))) return command;
  for (const step of [
    { command: 'python3', args: ['-m', 'venv', folder] },
    { command, args: ['-m', 'pip', 'install', '--quiet', PYTHON_CLIENT] },
  ]) {
    const { exit, output } = await runToEnd({ name: 'python', timeoutMs: 600_000, ...step });
    if (exit.code !== 0) throw new Error(`cannot install ${PYTHON_CLIENT}: ${output.slice(-500)}`);
  }
  await writeFile(join(folder, 'complete'), '');
  return command;
}

function connectJars(): ReturnType<typeof mavenArtifacts> {
  return mavenArtifacts('kafka-connect-4.1.0', kafkaDependencies(['connect-runtime', 'connect-file'], '4.1.0'));
}

/** Starts a program that prints a line for each sample. `parse` returns nothing for other lines. */
async function launchReader(options: LaunchOptions, parse: (line: string) => ReadSample | undefined): Promise<Reader> {
  const process = await launch(options);
  const samples: ReadSample[] = [];
  process.output.onLine((line) => {
    const sample = parse(line);
    if (sample !== undefined) samples.push(sample);
  });
  return { process, samples: () => samples };
}

function numberOf(text: string): number {
  return Number(text.replace(/inf/iu, 'Infinity'));
}

function ofJson({ labels, timestamp, value }: JsonSample): ReadSample {
  return { labels, timestampMs: Date.parse(timestamp), value: numberOf(value) };
}

export async function launchKcat({ broker, topic }: Source): Promise<Reader> {
  const args = ['-b', broker, '-C', '-t', topic, '-u', '-q'];
  return launchReader({ name: 'kcat', command: await acquireBinary(KCAT), args }, (line) =>
    line.startsWith('{') ? ofJson(JSON.parse(line) as JsonSample) : undefined,
  );
}

export async function launchPython(source: Source): Promise<Reader> {
  const args = ['-u', '-c', documented('python', source)];
  return launchReader({ name: 'python', command: await python(), args }, (line) => {
    const [, timestamp, value = '', labels = ''] = /^(\d{4}-\S+) (\S+) (\{.*)$/u.exec(line) ?? [];
    return timestamp === undefined
      ? undefined
      : ofJson({ timestamp, value, labels: JSON.parse(labels) as JsonSample['labels'] });
  });
}

export async function launchTelegraf(source: Source): Promise<Reader> {
  const file = join(source.dir, 'telegraf.conf');
  const agent = '[agent]\nomit_hostname = true\nflush_interval = "200ms"\n';
  const output = '[[outputs.file]]\ndata_format = "json"\njson_timestamp_units = "1ms"\n';
  await writeFile(file, agent + output + documented('toml', source));
  const options = { name: 'telegraf', command: await acquireBinary(TELEGRAF), args: ['--config', file] };
  return launchReader(options, (line) => {
    if (!line.startsWith('{')) return undefined;
    const { tags, fields, timestamp } = JSON.parse(line) as {
      tags: ReadSample['labels'];
      fields: { value: string };
      timestamp: number;
    };
    const labels = Object.fromEntries(
      Object.entries(tags).map(([name, value]) => [name.replace(/^labels_/u, ''), value]),
    );
    return { labels, timestampMs: timestamp, value: numberOf(fields.value) };
  });
}

/** Its file sink prints maps in a form that cannot be parsed, so it leaves out all labels but the name. */
export async function launchConnect({ broker, topic, dir }: Source): Promise<Reader> {
  const json = 'org.apache.kafka.connect.json.JsonConverter';
  const files = {
    worker: {
      'bootstrap.servers': broker,
      listeners: `http://127.0.0.1:${await freePort()}`,
      'key.converter': json,
      'key.converter.schemas.enable': false,
      'value.converter': json,
      'value.converter.schemas.enable': false,
      'offset.storage.file.filename': join(dir, 'offsets'),
      'plugin.discovery': 'service_load',
    },
    sink: {
      name: `${topic}-sink`,
      'connector.class': 'org.apache.kafka.connect.file.FileStreamSinkConnector',
      topics: topic,
      transforms: 'short',
      'transforms.short.type': 'org.apache.kafka.connect.transforms.ReplaceField$Value',
      'transforms.short.exclude': 'labels',
    },
  };
  for (const [name, keys] of Object.entries(files))
    await writeFile(
      join(dir, name),
      Object.entries(keys).map(([key, value]) => `${key}=${String(value)}\n`),
    );
  const { java, lib } = await connectJars();
  const main = ['-cp', join(lib, '*'), 'org.apache.kafka.connect.cli.ConnectStandalone', ...Object.keys(files)];
  const args = ['-Xmx256m', '-XX:TieredStopAtLevel=1', '-Dorg.slf4j.simpleLogger.defaultLogLevel=error', ...main];
  return launchReader({ name: 'connect', command: java, args, cwd: dir }, (line) => {
    const field = (name: string): string => new RegExp(`\\b${name}=([^,}]+)`, 'u').exec(line)?.[1] ?? '';
    if (!line.startsWith('{')) return undefined;
    return ofJson({ labels: { __name__: field('name') }, timestamp: field('timestamp'), value: field('value') });
  });
}
