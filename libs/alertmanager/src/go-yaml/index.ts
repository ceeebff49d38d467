export { list, optional, textMap, texts } from './collections.ts';
export { copyNode } from './copy-node.ts';
export { Decoding, FAILED, isNull, DecodingAborted, type Type } from './decoding.ts';
export { emitLiteral, type Emitted, type EmittedMap, emitText, emitYaml } from './emit.ts';
export { type Problem, type YamlNode } from './node.ts';
export { readDocument } from './read-document.ts';
export { count, flag, integer, parsed, text } from './scalars.ts';
export { type Field, omitEmpty, type Refuse, struct, type StructOf, type StructType } from './struct.ts';
