import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';

import { findBinary } from '../launch/binary.ts';
import { runToEnd } from '../launch/process.ts';

/** The brokers the tests run on: the newest line, and the last one of the 3.x series. */
export const KAFKA_VERSIONS = ['4.1.0', '3.9.1'] as const;

export type KafkaVersion = (typeof KAFKA_VERSIONS)[number];

const COPY_DEPENDENCIES = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies';
const RESOLVE_TIMEOUT_MS = 5 * 60_000;

export interface KafkaArtifacts {
  readonly version: KafkaVersion;
  readonly java: string;
  /** Folder of the jars. */
  readonly lib: string;
}

/** @throws {Error} if Java or Maven is missing, or the download fails */
export async function kafkaArtifacts(version: KafkaVersion): Promise<KafkaArtifacts> {
  return { version, ...(await mavenArtifacts(`kafka-${version}`, kafkaDependencies(['kafka_2.13'], version))) };
}

/** It swaps in `slf4j-simple`, which logs to stderr without a configuration file. */
export function kafkaDependencies(artifacts: readonly string[], version: KafkaVersion): string {
  const own = artifacts.map(
    (artifact) => `
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>${artifact}</artifactId>
      <version>${version}</version>
      <exclusions>
        <exclusion><groupId>org.slf4j</groupId><artifactId>slf4j-reload4j</artifactId></exclusion>
      </exclusions>
    </dependency>`,
  );
  return `${own.join('')}
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>1.7.36</version>
    </dependency>`;
}

/**
 * Returns the files of `dependencies`, which are elements of a POM, from `$XDG_CACHE_HOME/tandem/<name>`, and has Maven
 * download them if they are missing. Concurrent processes download into separate folders, and the first to finish wins.
 *
 * @throws {Error} if Java or Maven is missing, or the download fails
 */
export async function mavenArtifacts(name: string, dependencies: string): Promise<Omit<KafkaArtifacts, 'version'>> {
  const java = await findBinary('java');
  if (java === undefined) throw new Error(`cannot run ${name}: no "java" in PATH (17 or newer is needed)`);
  const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'tandem');
  if (!existsSync(join(cache, name))) await resolve(name, dependencies, cache);
  return { java, lib: join(cache, name) };
}

async function resolve(name: string, dependencies: string, cache: string): Promise<void> {
  const mvn = await findBinary('mvn');
  if (mvn === undefined) throw new Error(`cannot get ${name}: no "mvn" in PATH, and nothing in ${cache}`);
  await mkdir(cache, { recursive: true });
  const work = await mkdtemp(join(cache, `.${name}-`));
  const lib = join(cache, name);
  try {
    process.stderr.write(`tests: resolving ${name} with Maven into ${lib}\n`);
    await writeFile(join(work, 'pom.xml'), pom(dependencies));
    const { exit, output } = await runToEnd({
      name: 'mvn',
      command: mvn,
      args: ['-B', '-q', '-ntp', COPY_DEPENDENCIES, `-DoutputDirectory=${join(work, 'lib')}`],
      cwd: work,
      timeoutMs: RESOLVE_TIMEOUT_MS,
    });
    if (exit.code !== 0) throw new Error(`cannot get ${name}: mvn failed: ${output.slice(-2000)}`);
    await rename(join(work, 'lib'), lib).catch(async (error: unknown) => {
      const others = await readdir(lib).catch(() => []);
      if (others.length === 0) throw error;
    });
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

function pom(dependencies: string): string {
  return `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>tandem</groupId>
  <artifactId>peer</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>${dependencies}
  </dependencies>
</project>
`;
}
