// The generated schemas are written with these, so that one declaration gives both an Avro schema and its type.

/** An Avro type whose values have the type `T`. */
export class Shape<T> {
  /** Only the compiler has this. */
  declare readonly value: T;
  readonly schema: unknown;
  /** What a field of this type has besides its name and type. */
  readonly attributes: object;

  constructor(schema: unknown, attributes = {}) {
    this.schema = schema;
    this.attributes = attributes;
  }

  /** Gives a field the value that it has in records from before it was added. */
  withDefault(value: T): Shape<T> {
    return new Shape(this.schema, { default: value });
  }
}

export const boolean = new Shape<boolean>('boolean');
export const int = new Shape<number>('int');
export const long = new Shape<number>('long');
export const double = new Shape<number>('double');
export const string = new Shape<string>('string');
export const bytes = new Shape<Uint8Array>('bytes');

export function nullable<T>({ schema }: Shape<T>): Shape<T | null> {
  return new Shape(['null', schema]);
}

export function array<T>({ schema }: Shape<T>): Shape<readonly T[]> {
  return new Shape({ type: 'array', items: schema });
}

export function map<T>({ schema }: Shape<T>): Shape<Readonly<Record<string, T>>> {
  return new Shape({ type: 'map', values: schema });
}

type Fields = Readonly<Record<string, Shape<unknown>>>;
type ValueOf<Given extends Fields> = { readonly [Name in keyof Given]: Given[Name]['value'] };

export function record<Given extends Fields>(name: string, given: Given): Shape<ValueOf<Given>> {
  const fields = Object.entries(given).map(([name, { schema, attributes }]) => ({ name, type: schema, ...attributes }));
  return new Shape({ type: 'record', name, fields });
}

/** The schema of a stored record, whose values have the type `T`. */
export interface AvroSchema<T = unknown> {
  /** Only the compiler has this. */
  readonly value?: T;
  readonly schema: unknown;
  /** CRC-64-AVRO of the schema's canonical form, as 16 hex digits. */
  readonly fingerprint: string;
}

export interface StoredSchema<Given extends Fields> extends AvroSchema<ValueOf<Given>> {
  readonly fields: Given;
}

export type TypeOf<Schema extends StoredSchema<Fields>> = ValueOf<Schema['fields']>;

export function stored<Given extends Fields>(name: string, fingerprint: string, fields: Given): StoredSchema<Given> {
  return { schema: record(`tandem.${name}`, fields).schema, fingerprint, fields };
}
