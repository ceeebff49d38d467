export { type Escaping } from './escape-name.ts';
export { type ExpositionWriter, type FamilyHead, type FamilyType, type WrittenSample } from './metric-family.ts';
export { negotiateFormat, type ExpositionFormat } from './negotiate-format.ts';
export {
  parseText,
  type ExpositionFamily,
  type ExpositionSample,
  type MetricType,
  type ParseFailure,
  type ParseResult,
} from './parse-text.ts';
