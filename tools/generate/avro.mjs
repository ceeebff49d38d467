/** Generates one TypeScript module with the schema, the type and the fingerprint of each proto/avro/*.avsc. */
import { readdir, readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const SOURCE = 'proto/avro';
const TARGET = 'libs/records/src/generated/schemas.ts';
const PRIMITIVES = ['boolean', 'bytes', 'double', 'int', 'long', 'string'];

/**
 * @param {string} root the repository
 * @returns {Promise<Map<string, string>>} content by path from the root, not yet formatted
 */
export async function generateAvro(root) {
  const parts = [
    `/* Generated from ${SOURCE} by tools/generate/avro.mjs. Do not edit. */`,
    `import { array, map, nullable, record, stored, type TypeOf, ${PRIMITIVES.join(', ')} } from '../shapes.ts';`,
  ];
  const names = (await readdir(join(root, SOURCE))).filter((name) => name.endsWith('.avsc')).sort();
  for (const name of names) parts.push(declarationOf(JSON.parse(await readFile(join(root, SOURCE, name), 'utf8'))));
  return new Map([[TARGET, parts.join('\n\n')]]);
}

function declarationOf(schema) {
  const { name, namespace, doc, fields } = schema;
  if (namespace !== 'tandem') throw new Error(`cannot generate ${name}: its namespace is not "tandem"`);
  const constant = name.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase();
  const documented = fields.map((field) => `${comment(field.doc)}\n${fieldOf(field)}`);
  return [
    comment(doc),
    `export interface ${name} extends TypeOf<typeof ${constant}> {}`,
    `export const ${constant} = stored('${name}', '${fingerprint(schema)}', {\n${documented.join(',\n')}\n});`,
  ].join('\n');
}

/** The formatter indents comments but does not wrap them. */
function comment(text) {
  const lines = text.match(/\S.{0,109}(?= |$)/g);
  return lines.length === 1 ? `/** ${text} */` : ['/**', ...lines.map((line) => ` * ${line}`), ' */'].join('\n');
}

function fieldOf(field) {
  const fallback = 'default' in field ? `.withDefault(${JSON.stringify(field.default)})` : '';
  return `${field.name}: ${shapeOf(field.type)}${fallback}`;
}

function shapeOf(type) {
  if (PRIMITIVES.includes(type)) return type;
  if (Array.isArray(type) && type.length === 2 && type[0] === 'null') return `nullable(${shapeOf(type[1])})`;
  if (type.type === 'map') return `map(${shapeOf(type.values)})`;
  if (type.type === 'array') return `array(${shapeOf(type.items)})`;
  if (type.type === 'record') return `record('${type.name}', {\n${type.fields.map(fieldOf).join(', ')} })`;
  throw new Error(`cannot generate a type for ${JSON.stringify(type)}`);
}

function fingerprint(schema) {
  const require = createRequire(import.meta.url);
  return crc64(JSON.stringify(require('avsc').Type.forSchema(schema).schema()))
    .toString(16)
    .padStart(16, '0');
}

const EMPTY = 0xc15d213aa4d7a795n;

/** CRC-64-AVRO of a text (Avro specification, "Schema Fingerprints"). */
export function crc64(text) {
  let crc = EMPTY;
  for (const byte of Buffer.from(text)) {
    let row = (crc ^ BigInt(byte)) & 0xffn;
    for (let bit = 0; bit < 8; bit++) row = (row >> 1n) ^ (row & 1n ? EMPTY : 0n);
    crc = (crc >> 8n) ^ row;
  }
  return crc;
}
