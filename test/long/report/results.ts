import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

import { acquireBinary, describeMachine, type Machine, programVersion } from '@tandem/testing';

import { type Outcome } from '../scenario/outcome.ts';

const FOLDER = new URL('../../../long/results/', import.meta.url);
const FILE = new URL('real-pairs.json', FOLDER);

export interface Environment extends Machine {
  readonly programs: Readonly<Record<string, string>>;
}

export interface Results {
  readonly environment: Environment;
  readonly outcomes: readonly Outcome[];
}

export async function describeEnvironment(): Promise<Environment> {
  const versionOf = async (binary: string, debianPackage: string, packaged: boolean): Promise<string> =>
    programVersion(await acquireBinary({ binary, debianPackage, packaged }), debianPackage);
  return {
    ...describeMachine(),
    programs: {
      'Prometheus (packaged)': await versionOf('prometheus', 'prometheus', true),
      'Prometheus (newer)': await versionOf('prometheus', 'prometheus', false),
      VictoriaMetrics: await versionOf('victoria-metrics', 'victoria-metrics', false),
      Kafka: '4.1.0',
    },
  };
}

export class ResultKeeper {
  readonly #environment: Environment;
  #last: Promise<void> = Promise.resolve();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  keep(outcome: Outcome): Promise<void> {
    this.#last = this.#last.then(() => this.#write(outcome));
    return this.#last;
  }

  async #write(outcome: Outcome): Promise<void> {
    const kept = (await readResults())?.outcomes ?? [];
    const others = kept.filter(({ id }) => id !== outcome.id);
    const outcomes = [...others, outcome].toSorted((a, b) => (a.id < b.id ? -1 : 1));
    await mkdir(FOLDER, { recursive: true });
    await writeFile(FILE, `${JSON.stringify({ environment: this.#environment, outcomes }, undefined, 2)}\n`);
    process.stderr.write(`wrote ${fileURLToPath(FILE)}\n`);
  }
}

export async function readResults(): Promise<Results | undefined> {
  const text = await readFile(FILE, 'utf8').catch(() => undefined);
  return text === undefined ? undefined : (JSON.parse(text) as Results);
}
