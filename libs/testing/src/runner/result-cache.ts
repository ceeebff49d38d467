import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

import type { Result } from './results.ts';

type Entries = Record<string, { readonly hash: string; readonly result: Result } | undefined>;

/** Nx's hash of the inputs of each package, by the package's folder. */
export type PackageHashes = ReadonlyMap<string, string>;

/**
 * Asks Nx for the hashes of the target `test`, whose inputs `nx.json` defines. Nx does not run the tests itself,
 * because it would start one Jest for each package, and the slow files of different packages could not share one pool
 * of workers.
 */
export async function hashPackages(): Promise<PackageHashes> {
  const { readNxJson } = await import('nx/src/config/nx-json');
  const { createTaskHasher } = await import('nx/src/hasher/create-task-hasher');
  const { createProjectGraphAsync } = await import('nx/src/project-graph/project-graph');
  const { createTaskGraph } = await import('nx/src/tasks-runner/create-task-graph');
  const projects = await createProjectGraphAsync();
  const graph = createTaskGraph(projects, {}, Object.keys(projects.nodes), ['test'], undefined, {}, true);
  const hasher = createTaskHasher(projects, readNxJson());
  const hashes = new Map<string, string>();
  for (const task of Object.values(graph.tasks)) {
    const { value } = await hasher.hashTask(task, graph, process.env);
    if (task.projectRoot !== undefined) hashes.set(task.projectRoot, value);
  }
  return hashes;
}

/** Remembers the files and folders that passed, until the hash of their package changes. */
export class ResultCache {
  readonly #file: string;
  readonly #hashes: PackageHashes;
  readonly #entries: Entries;

  constructor(file: string, hashes: PackageHashes) {
    this.#file = file;
    this.#hashes = hashes;
    this.#entries = readEntries(file);
  }

  /** The folders of all packages. */
  get packages(): string[] {
    return [...this.#hashes.keys()];
  }

  /** The last result of a path, if it passed and nothing that it depends on has changed since. */
  get(path: string): Result | undefined {
    const entry = this.#entries[path];
    return entry !== undefined && entry.hash === this.#hashOf(path) ? entry.result : undefined;
  }

  /** Keeps the results that passed whole, and forgets the others: a skipped test may find its program next time. */
  record(results: readonly Result[]): void {
    for (const result of results) {
      const hash = this.#hashOf(result.name);
      const isWhole = result.failed.length === 0 && result.skipped.length === 0;
      this.#entries[result.name] = isWhole && hash !== undefined ? { hash, result } : undefined;
    }
    mkdirSync(dirname(this.#file), { recursive: true });
    writeFileSync(this.#file, JSON.stringify(this.#entries));
  }

  #hashOf(path: string): string | undefined {
    return [...this.#hashes].find(([folder]) => `${path}/`.startsWith(`${folder}/`))?.[1];
  }
}

function readEntries(file: string): Entries {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as Entries;
  } catch {
    // A file that is missing or half written only means that everything runs.
    return {};
  }
}
