import type { Assignment } from './flags-and-env.ts';
import type { KeyPath, YamlSource } from './yaml-source.ts';

/** The precedence of a source: 0 is the file, 1 the environment and 2 a flag. The highest wins. */
type Rank = 0 | 1 | 2;

/** Tracks the source of each value in the merged configuration. */
export class Origins {
  readonly #file: YamlSource | undefined;
  readonly #overrides = new Map<string, { readonly where: string; readonly rank: Rank }>();

  constructor(file: YamlSource | undefined) {
    this.#file = file;
  }

  /** Records that a flag or variable set a value. */
  record({ path, where }: Pick<Assignment, 'path' | 'where'>, rank: Rank): void {
    this.#overrides.set(keyOf(path), { where, rank });
  }

  /** Returns the flag, variable or file position of a value, or `configuration` if it has none. */
  where(path: KeyPath): string {
    return this.#findOverride(path)?.where ?? this.#file?.where(path) ?? 'configuration';
  }

  rank(path: KeyPath): Rank {
    return this.#findOverride(path)?.rank ?? 0;
  }

  /** Finds the flag or variable that set the value or its enclosing list. */
  #findOverride(path: KeyPath): { readonly where: string; readonly rank: Rank } | undefined {
    for (let length = path.length; length > 0; length--) {
      const origin = this.#overrides.get(keyOf(path.slice(0, length)));
      if (origin !== undefined) return origin;
    }
    return undefined;
  }

  /** The file, if one was read. */
  get file(): string | undefined {
    return this.#file?.file;
  }
}

function keyOf(path: KeyPath): string {
  return JSON.stringify(path.map(String));
}

/** Formats a path like `forward.targets[0].url`. */
export function pathText(path: KeyPath): string {
  let text = '';
  for (const segment of path) {
    if (typeof segment === 'number') text += `[${segment}]`;
    else text += text === '' ? String(segment) : `.${String(segment)}`;
  }
  return text;
}
