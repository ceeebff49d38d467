export { fieldOf, GoDecoder } from './decoder.ts';
export { formatGoJson, formatGoTime, jsonString, omitEmpty, UnsupportedValueError, ZERO_TIME } from './encode.ts';
export { countValues, type JsonBody, readJson } from './read-json.ts';
