export { type ExpositionFormat, negotiateFormat } from './negotiate-format.ts';
export { parseText } from './parse-text.ts';
export { type ExpositionWriter, type FamilyType, type WrittenSample } from './writer.ts';
