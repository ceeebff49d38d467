// Apicurio Registry, which has Confluent's API below a path of its own.
import { join } from 'node:path';

import {
  freePort,
  httpOk,
  launch,
  type LaunchedProcess,
  mavenArtifacts,
  type Requirement,
  runToEnd,
} from '@tandem/testing';

const VERSION = '2.3.1.Final';
const NAME = `apicurio-registry-app-${VERSION}`;
const DEPENDENCY = `
    <dependency>
      <groupId>io.apicurio</groupId>
      <artifactId>apicurio-registry-app</artifactId>
      <version>${VERSION}</version>
      <type>tar.gz</type>
      <classifier>all</classifier>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>`;

export const apicurio: Requirement = { name: 'apicurio', acquire: () => mavenArtifacts(NAME, DEPENDENCY) };

/** It keeps its schemas in memory. */
export async function launchRegistry(
  dir: string,
): Promise<{ readonly process: LaunchedProcess; readonly url: string }> {
  const { java, lib } = await mavenArtifacts(NAME, DEPENDENCY);
  await runToEnd({ name: 'tar', command: 'tar', args: ['xzf', join(lib, `${NAME}-all.tar.gz`)], cwd: dir });
  const port = await freePort();
  const url = `http://127.0.0.1:${port}/apis/ccompat/v6`;
  const address = ['-Dquarkus.http.host=127.0.0.1', `-Dquarkus.http.port=${port}`];
  const args = ['-Xmx512m', '-XX:TieredStopAtLevel=1', ...address, '-jar', `${NAME}-runner.jar`];
  const process = await launch({
    name: 'apicurio',
    command: java,
    args,
    cwd: dir,
    ready: () => httpOk(`${url}/subjects`),
  });
  return { process, url };
}
