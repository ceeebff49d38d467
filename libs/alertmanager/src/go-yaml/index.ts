export { type AnyValue, anyValue } from './any-value.ts';
export { list, listOf, mapOf, optional, optionalList, optionalStruct, textMap, texts } from './collections.ts';
export { copyNode } from './copy-node.ts';
export { Decoding, isNull, ReadingStopped } from './decoding.ts';
export { emitYaml } from './emit.ts';
export { type Emitted, type EmittedMap, emitLiteral, emitText } from './emitted.ts';
export { type Position, type YamlNode } from './node.ts';
export { type Problem } from './problem.ts';
export { readDocument } from './read-document.ts';
export { count, flag, fraction, integer, meaningOf, parsed, text, textOf } from './scalars.ts';
export {
  always,
  type Field,
  type Fields,
  given,
  inline,
  type Refuse,
  struct,
  type StructOf,
  type StructType,
} from './struct.ts';
export { FAILED, type Type } from './type.ts';
