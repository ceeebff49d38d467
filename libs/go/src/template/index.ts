export { escapeQuery } from './builtins.ts';
export { execute } from './compile.ts';
export { Budget, type Environment, Execution } from './execution.ts';
export { toJson } from './format/json.ts';
export { printValue, show } from './format/print.ts';
export { sprintf } from './format/printf.ts';
export { humanizeDuration, toFloat } from './functions/humanize.ts';
export { ofText, SHARED_TEXT_FUNCTIONS, toTitle } from './functions/text.ts';
export { escapeTemplate } from './html/escape-template.ts';
export { goMessageOf } from './syntax/go-message.ts';
export { parseTemplate } from './syntax/parser.ts';
export { isBlank, type Node, type Operand, type ParsedTemplate, type Pipeline, type TextNode } from './syntax/tree.ts';
export { duration, DURATION, inUnits, MILLISECOND, SECOND } from './time/duration.ts';
export { parseTime } from './time/parse-time.ts';
export { GoTime, TIME_STEPS, ZERO_TIME } from './time/time.ts';
export { loadZone } from './time/zone.ts';
export { fromBytes, toBytes, wellFormed } from './values/bytes.ts';
export { type Position, type TemplateFile, TemplateError, ValueError } from './values/errors.ts';
export { checkSize, joinBounded, MAX_DEPTH, MAX_SIZE } from './values/limits.ts';
export {
  type CallContext,
  functionTable,
  type GoFunction,
  GoInteger,
  GoList,
  GoMap,
  GoObject,
  GoString,
  GoStruct,
  type GoType,
  INT64,
  isList,
  isNil,
  SAFE_HTML,
  SAFE_URL,
  STRING,
  structType,
  textOf,
  typeName,
  type Value,
} from './values/value.ts';
