import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';

/** The JSON files in `test/<suite>/results`. `Results` maps each file's name to its contents. */
export class ResultFiles<Results> {
  readonly #folder: string;

  constructor(suite: string) {
    this.#folder = join(ROOT, 'test', suite, 'results');
  }

  /** Returns undefined if no result is stored. */
  read<Name extends keyof Results & string>(name: Name): Results[Name] | undefined {
    const file = join(this.#folder, `${name}.json`);
    return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Results[Name]) : undefined;
  }

  /** Both methods are synchronous, so concurrent runs can update one file without a lock. */
  write<Name extends keyof Results & string>(name: Name, result: Results[Name]): void {
    const file = join(this.#folder, `${name}.json`);
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(file, `${JSON.stringify(result, undefined, 2)}\n`);
    process.stderr.write(`wrote ${file}\n`);
  }
}
