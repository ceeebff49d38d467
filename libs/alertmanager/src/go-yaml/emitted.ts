/** A value that is ready to be written as YAML. */
export type Emitted = EmittedScalar | EmittedList | EmittedMap;

export interface EmittedScalar {
  readonly kind: 'scalar';
  readonly text: string;
  /** A `literal` (number, boolean or null) is never quoted. A `text` is quoted if it would be misread otherwise. */
  readonly as: 'literal' | 'text';
}

export interface EmittedList {
  readonly kind: 'list';
  readonly items: readonly Emitted[];
}

export interface EmittedMap {
  readonly kind: 'map';
  readonly entries: readonly EmittedEntry[];
}

export interface EmittedEntry {
  readonly key: Emitted;
  readonly value: Emitted;
  /** Whether the next collection uses flow style. Only struct fields set it. */
  readonly flow?: boolean;
}

export function emitText(text: string): EmittedScalar {
  return { kind: 'scalar', text, as: 'text' };
}

export function emitLiteral(value: boolean | number | bigint | null): EmittedScalar {
  return { kind: 'scalar', text: String(value), as: 'literal' };
}
