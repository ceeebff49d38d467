import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { type Requirement, ROOT, withExtraCertificates, withFileLock } from '@tandem/testing';

/** The released commits, whose stored data today's build must open, oldest first. */
export const OLD_COMMITS = ['3a42f4e', 'b42d96ef', '5a7df2f6', '7b0213ac', 'e9a8ea2f', '54508533', 'eb306fb6'] as const;
export type OldCommit = (typeof OLD_COMMITS)[number];

/** `.ci/run` builds this commit, and upgrades it while a real pair sends. */
export const NEWEST_COMMIT: OldCommit = 'eb306fb6';

/** The first release with each feature that the scenarios depend on. */
const SINCE = {
  /** Long windows, subqueries, fills, retries of rejects and replays. */
  openWork: 'b42d96ef',
  /** The embedded log is a journal that holds the leases too, and no longer a file of LMDB. */
  journal: '5a7df2f6',
  /** `stream.encoding: compact`. */
  compact: '5a7df2f6',
  /** Alerting rules, forward's lanes and the audit. */
  heldWork: '5a7df2f6',
  /** Rules on each tenant's own clock, tenants' rule files, aggregates, and a target's tenants from a label. */
  ownClocks: '7b0213ac',
  /** A record of samples names its scrape targets in a header. */
  targetsHeader: '7b0213ac',
  /** The log remembers retired clusters, renamed targets, edited rules and the sizes of long windows. */
  changes: 'e9a8ea2f',
  /** Forward computes the aggregates, at today's dates and by default once for each scrape. */
  forwardAggregates: 'e9a8ea2f',
  /** A new log stores its partition counts, and has at most eight merge partitions. */
  firstLayout: 'e9a8ea2f',
  /** The recording has a pinned pair with the Prometheus Operator's labels. */
  operatedPair: 'eb306fb6',
} as const satisfies Record<string, OldCommit>;

export function has(commit: OldCommit, feature: keyof typeof SINCE): boolean {
  return OLD_COMMITS.indexOf(commit) >= OLD_COMMITS.indexOf(SINCE[feature]);
}

const CACHE = join(homedir(), '.cache', 'tandem-tools');
/** The oldest commit has no bundler, and starts several times as slowly from single modules. */
const FIRST_BUNDLE = {
  input: 'services/tandem/src/main.ts',
  platform: 'node',
  tsconfig: false,
  resolve: { conditionNames: ['@tandem/source', 'node', 'default'] },
  external: ['@node-rs/crc32', 'lmdb', 'snappy'],
  output: { dir: 'services/tandem/dist', keepNames: true },
};

interface OldBuild extends Requirement {
  readonly root: string;
  /** The path of its `tandem` command. */
  readonly script: string;
}

/** Bundles an old commit from git history, with the libraries of its own lock file, and caches the result. */
export function oldBuild(commit: OldCommit): OldBuild {
  const root = join(CACHE, `release-${commit}`);
  return {
    name: 'old-build',
    root,
    script: join(root, 'services/tandem/bin/tandem.js'),
    acquire: async () => {
      if (existsSync(root)) return;
      await mkdir(CACHE, { recursive: true });
      await withFileLock(`${root}.lock`, 900_000, async () => {
        if (existsSync(root)) return;
        // The folder gets its name last, so nobody sees half a build.
        const draft = await mkdtemp(`${root}.draft-`);
        try {
          await build(commit, draft);
          await rename(draft, root);
        } finally {
          await rm(draft, { recursive: true, force: true });
        }
      });
    },
  };
}

async function build(commit: OldCommit, root: string): Promise<void> {
  const run = (command: string, ...args: string[]): Promise<unknown> =>
    promisify(execFile)(command, args, { cwd: root, env: { ...process.env, ...withExtraCertificates() } });
  await run('git', '-C', ROOT, 'archive', `--output=${root}/source.tar`, commit).catch((cause: unknown) => {
    throw new Error(`cannot read commit ${commit}: run "git fetch --unshallow" if the clone is shallow`, { cause });
  });
  await run('tar', '-xf', 'source.tar');
  await rm(join(root, 'source.tar'));
  const flags = ['--workspace=services/tandem', '--omit=dev', '--ignore-scripts', '--no-audit', '--prefer-offline'];
  await run('npm', 'ci', ...flags);
  const bundler = ['tools/build/bundle.mjs', 'tools/bundle.mjs'].find((path) => existsSync(join(root, path)));
  if (bundler !== undefined) {
    await run(process.execPath, bundler);
    return;
  }
  await writeFile(join(root, 'rolldown.config.mjs'), `export default ${JSON.stringify(FIRST_BUNDLE)};`);
  await run(join(ROOT, 'node_modules/.bin/rolldown'), '--config=rolldown.config.mjs');
  // The pages of alerts are looked for two folders above the code.
  await symlink('alerts/assets', join(root, 'services/assets'));
}
