import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { withFileLock } from './file-lock.ts';
import { runToEnd } from './process.ts';

/** How to build a program from published Go modules. */
export interface GoBuild {
  /** Each is `path@version`. They decide the versions of all that they depend on. */
  readonly modules: readonly string[];
  /** The main package of one of the modules, or the text of a `main.go` that imports them. */
  readonly main: { readonly package: string } | { readonly source: string };
  readonly tags?: readonly string[];
}

const TIMEOUT_MS = 45 * 60 * 1000;

/**
 * Builds a program below the folder `cache`, unless it is there, and returns its path. Each build has a folder and a
 * lock of its own, so a changed one is made anew, and none waits for another.
 *
 * @param go the path of the Go client, if there is one
 * @throws {Error} if it has to be built, and Go is missing or fails
 */
export async function buildWithGo(
  binary: string,
  build: GoBuild,
  { go, cache }: { readonly go: string | undefined; readonly cache: string },
): Promise<string> {
  const digest = createHash('sha256').update(JSON.stringify(build)).digest('hex').slice(0, 12);
  const folder = join(cache, `${binary}-${digest}`);
  const path = join(folder, binary);
  if (existsSync(path)) return path;
  if (go === undefined) throw new Error(`no "${binary}" in TANDEM_PEERS or PATH, and no "go" to build it: install Go`);
  await mkdir(folder, { recursive: true });
  await withFileLock(join(folder, 'lock'), TIMEOUT_MS, async () => {
    if (existsSync(path)) return;
    process.stderr.write(`tests: go build ${binary}, which takes some minutes the first time\n`);
    const { exit, output } = await runToEnd({
      name: 'go',
      command: go,
      args: ['build', ...flagsOf(build), '-o', `${path}.part`, await writeModule(folder, build)],
      cwd: folder,
      env: { CGO_ENABLED: '0', GOWORK: 'off', GOGC: '800', GOMEMLIMIT: '4GiB' },
      timeoutMs: TIMEOUT_MS,
    });
    if (exit.code !== 0) {
      throw new Error(`cannot build ${binary} (${String(exit.code ?? exit.signal)}): ${output.trimEnd().slice(-500)}`);
    }
    await rename(`${path}.part`, path);
  });
  return path;
}

/**
 * `-mod=mod` downloads only the modules that the tags need, whereas `go get` would take those of all tags. `.ci/run`
 * gives the peers the same `-gcflags`, so that they share compiled packages.
 */
function flagsOf({ tags = [] }: GoBuild): string[] {
  const withoutDebugInfo = ['-gcflags=all=-dwarf=false', '-ldflags=-s -w'];
  return ['-mod=mod', '-trimpath', '-buildvcs=false', ...withoutDebugInfo, `-tags=${tags.join(',')}`];
}

/** Returns the package to build. */
async function writeModule(folder: string, { modules, main }: GoBuild): Promise<string> {
  const requirements = modules.map((module) => `require ${module.replace('@', ' ')}\n`);
  await writeFile(join(folder, 'go.mod'), ['module peer\n', 'go 1.21\n', ...requirements].join(''));
  if ('package' in main) return main.package;
  await writeFile(join(folder, 'main.go'), main.source);
  return '.';
}
