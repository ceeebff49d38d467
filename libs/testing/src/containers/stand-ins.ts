import { createHash } from 'node:crypto';
import { cp, mkdir, readdir, readFile, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';

import { kafkaArtifacts } from '../kafka/artifacts.ts';
import { acquireBinary } from '../launch/binary.ts';
import { withFileLock } from '../launch/file-lock.ts';
import { availability, type Requirement } from '../launch/requirement.ts';
import { tempDir } from '../launch/temp-dir.ts';
import { prometheus3 } from '../peers/prometheus.ts';
import { victoriaMetrics } from '../peers/victoria-metrics.ts';
import { type Command, ROOT, say } from '../runner/command.ts';
import { withExtraCertificates } from '../runner/extra-certificates.ts';
import { isolated, mustRun, Podman } from './podman.ts';

/** An image that is made here, and takes the place of a public one. */
interface StandIn {
  readonly image: string;
  /** The folder in `stand-ins` that has its Containerfile. */
  readonly recipe: string;
  /** Without this it is not made, and the tests that need it say so. */
  readonly needs?: Requirement;
  /** Files or folders of this machine, by their name in the build's context. */
  readonly programs?: () => Promise<Readonly<Record<string, string>>>;
  /** Downloads more into the context. */
  readonly download?: Command;
}

const CACHE = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'tandem', 'stand-ins');
const LOCK_TIMEOUT_MS = 60 * 60_000;
const KEY_LABEL = 'stand-in-key';
const DEBIAN = 'docker.io/library/debian:trixie-slim';
/** Whatever its name says, each stand-in is made from Debian 12, and its recipe names that release's packages. */
const DEBOOTSTRAP: Command = ['debootstrap', '--variant=minbase', 'bookworm', 'root'];

const STAND_INS: readonly StandIn[] = [
  {
    image: 'docker.io/library/node:26-trixie-slim',
    recipe: 'node',
    download: ['npm', 'install', '--prefix=.', '--ignore-scripts', `node-linux-${process.arch}@26.15.1`, 'npm@11.21.3'],
  },
  {
    image: 'docker.io/apache/kafka:4.4.0',
    recipe: 'kafka',
    programs: async () => ({ libs: (await kafkaArtifacts('4.1.0')).lib }),
  },
  { image: 'docker.io/library/redis:8.12-alpine', recipe: 'redis' },
  { image: 'docker.io/library/postgres:19-alpine', recipe: 'postgres' },
  { image: 'docker.io/library/haproxy:3.5-alpine', recipe: 'haproxy' },
  { image: 'docker.io/grafana/grafana:13.2.3', recipe: 'not-grafana' },
  {
    image: 'docker.io/prom/prometheus:v3.17.1',
    recipe: 'prometheus',
    needs: prometheus3,
    programs: async () => ({ prometheus: await acquireBinary({ binary: 'prometheus' }) }),
  },
  {
    image: 'docker.io/victoriametrics/victoria-metrics:v1.159.0',
    recipe: 'victoria-metrics',
    needs: victoriaMetrics,
    programs: async () => ({ 'victoria-metrics': await acquireBinary({ binary: 'victoria-metrics' }) }),
  },
];

interface ListedImage {
  readonly Id: string;
  readonly Names?: readonly string[];
  readonly Labels?: Readonly<Record<string, string>> | null;
}

/**
 * Brings the user's cache of stand-ins up to date, and lends it out. An image is labelled with a digest of all that it
 * was made from, and is replaced when that changes. Runs take turns, so that none loses an image that it uses.
 */
export async function withStandIns<T>(use: (standIns: Podman) => Promise<T>): Promise<T> {
  await mkdir(CACHE, { recursive: true });
  return withFileLock(join(CACHE, 'lock'), LOCK_TIMEOUT_MS, async () => {
    const podman = await Podman.in(CACHE);
    const before = await listImages(podman);
    const has = (image: string, key: string): boolean =>
      before.some(({ Names, Labels }) => Names?.includes(image) === true && Labels?.[KEY_LABEL] === key);

    const baseKey = await keyOf([DEBIAN, DEBOOTSTRAP], []);
    if (!has(DEBIAN, baseKey)) await importDebian(podman, baseKey);
    for (const standIn of STAND_INS) {
      const missing = standIn.needs && (await availability(standIn.needs)).missing;
      if (missing !== undefined) {
        say(`No stand-in for ${standIn.image}: ${missing}`);
        continue;
      }
      const sources = { '.': join(ROOT, 'libs/testing/stand-ins', standIn.recipe), ...(await standIn.programs?.()) };
      const key = await keyOf([baseKey, standIn.download, Object.keys(sources)], Object.values(sources));
      if (!has(standIn.image, key)) await build(podman, standIn, sources, key);
    }
    await removeOthers(podman);
    return use(podman);
  });
}

async function listImages(podman: Podman): Promise<readonly ListedImage[]> {
  return JSON.parse(await podman.run('list images', '--log-level=fatal', 'images', '--format=json')) as ListedImage[];
}

/** Depends on the contents of files, and not on where they are or when they were written. */
async function keyOf(settings: unknown, paths: readonly string[]): Promise<string> {
  const hash = createHash('sha256').update(JSON.stringify(settings));
  for (const path of paths) {
    const names = (await stat(path)).isDirectory() ? (await readdir(path)).toSorted() : [''];
    for (const name of names) hash.update(`\0${name}\0`).update(await readFile(join(path, name)));
  }
  return hash.digest('hex');
}

async function importDebian(podman: Podman, key: string): Promise<void> {
  say(`Making a stand-in for ${DEBIAN}.`);
  const folder = tempDir('stand-in');
  const options = { name: `make ${DEBIAN}`, cwd: folder.path };
  await mustRun(isolated(DEBOOTSTRAP, 'host'), options);
  await mustRun(['tar', '-cf', 'root.tar', '-C', 'root', '--exclude=*.deb', '.'], options);
  const path = 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
  const changes = [`--change=${path}`, `--change=LABEL ${KEY_LABEL}=${key}`];
  await podman.run(options.name, 'import', ...changes, join(folder.path, 'root.tar'), DEBIAN);
  await folder.remove();
}

async function build(
  podman: Podman,
  { image, download }: StandIn,
  sources: Readonly<Record<string, string>>,
  key: string,
): Promise<void> {
  say(`Making a stand-in for ${image}.`);
  const context = tempDir('stand-in');
  for (const [name, path] of Object.entries(sources)) {
    await cp(path, join(context.path, name), { recursive: true, dereference: true });
  }
  if (download !== undefined) {
    await mustRun(download, { name: `download for ${image}`, cwd: context.path, env: withExtraCertificates() });
  }
  await podman.build(image, `--label=${KEY_LABEL}=${key}`, context.path);
  await context.remove();
}

/** A replaced image has lost its name. `--force` also removes what an interrupted build has left of it. */
async function removeOthers(podman: Podman): Promise<void> {
  const wanted = new Set([DEBIAN, ...STAND_INS.map(({ image }) => image)]);
  const others = (await listImages(podman)).filter(({ Names = [] }) => !Names.some((name) => wanted.has(name)));
  if (others.length > 0) await podman.run('remove old stand-ins', 'rmi', '--force', ...others.map(({ Id }) => Id));
}
