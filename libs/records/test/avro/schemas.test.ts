import { readdirSync, readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';
import avro from 'avsc';

import * as schemas from '../../src/generated/schemas.ts';

const FOLDER = new URL('../../../../proto/avro/', import.meta.url);

/** Returns the names, types and defaults of a schema. */
function essenceOf(schema: unknown): string {
  const full = avro.Type.forSchema(schema as avro.Schema).schema({ exportAttrs: true });
  return JSON.stringify(full, (key, value: unknown) => (key === 'doc' ? undefined : value));
}

test('the codecs use exactly the published schemas', () => {
  const published = readdirSync(FOLDER).map((name): unknown => JSON.parse(readFileSync(new URL(name, FOLDER), 'utf8')));
  const used = Object.values(schemas).map(({ schema }) => schema);
  expect(used.map(essenceOf).toSorted()).toEqual(published.map(essenceOf).toSorted());
});
