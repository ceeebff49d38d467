import { type Decoding } from './decoding.ts';
import { type Emitted } from './emitted.ts';
import { type YamlNode } from './node.ts';

/** Marks a value that failed to decode. The reason is in `Decoding.problems`. */
export const FAILED: unique symbol = Symbol('failed');
export type Failed = typeof FAILED;

/** Describes how a value is decoded and encoded. */
export interface Type<T> {
  /** The name used in error messages, such as `a list`. */
  readonly name: string;
  /** Returns the value used for null and for unset fields. */
  zero(): T;
  /** Decides whether an `omitEmpty` field omits the value. */
  isZero(value: T): boolean;
  /** Decodes a non-null node. `current` is the field's value so far, usually its default. */
  decode(node: Exclude<YamlNode, { kind: 'alias' }>, decoding: Decoding, current: T): T | Failed;
  encode(value: T): Emitted;
}

export type TypeOf<Of> = Of extends Type<infer T> ? T : never;
