// Loading classes takes half of a broker's start. The JVM can map them from an archive instead (class data sharing).
import { randomUUID } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { runToEnd } from '../launch/process.ts';
import type { KafkaArtifacts } from './artifacts.ts';

const CLASS_LIST = 'loaded-classes';

/** An archive fits only the JVM that made it, so an upgrade of Java changes its name. */
function archiveOf({ lib, java }: KafkaArtifacts): string {
  return `${lib}-${Math.round(statSync(java).mtimeMs)}.jsa`;
}

/** Returns the flag that uses the archive, if there is one. A JVM that cannot use it starts without it. */
export function archiveFlags(artifacts: KafkaArtifacts): string[] {
  const archive = archiveOf(artifacts);
  return existsSync(archive) ? [`-XX:SharedArchiveFile=${archive}`] : [];
}

/** Returns the flag with which a broker lists its classes in its folder, if there is no archive yet. */
export function listingFlags(artifacts: KafkaArtifacts, folder: string): string[] {
  return existsSync(archiveOf(artifacts)) ? [] : [`-XX:DumpLoadedClassList=${join(folder, CLASS_LIST)}`];
}

/** Makes the archive from a started broker's list, unless it exists. If that fails, brokers only start more slowly. */
export async function archiveClasses(artifacts: KafkaArtifacts, folder: string): Promise<void> {
  const archive = archiveOf(artifacts);
  if (existsSync(archive)) return;
  // The broker is still writing, so its last line may be incomplete.
  const listed = await readFile(join(folder, CLASS_LIST), 'utf8');
  const list = join(folder, 'archived-classes');
  await writeFile(list, listed.slice(0, listed.lastIndexOf('\n') + 1));
  const unfinished = `${archive}.${randomUUID()}`;
  const flags = ['-Xshare:dump', `-XX:SharedClassListFile=${list}`, `-XX:SharedArchiveFile=${unfinished}`];
  const args = [...flags, '-cp', join(artifacts.lib, '*')];
  const { exit, output } = await runToEnd({ name: 'java', command: artifacts.java, args });
  if (exit.code === 0) return rename(unfinished, archive);
  process.stderr.write(`tests: cannot archive the classes of Kafka: ${output.slice(-500)}\n`);
  await rm(unfinished, { force: true });
}
