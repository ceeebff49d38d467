import { type Cursor } from './wire/cursor.ts';
import { METRIC_TYPE, V1, V2 } from './wire/tags.ts';
import { textOf } from './wire/text.ts';
import { type Walker } from './wire/walker.ts';
import { Writer } from './wire/writer.ts';

/** Says whether the metadata of a metric family is to be written. It is asked once for each family of a request. */
export type WantsMetadata = (family: string) => boolean;

const COMPOSED = new Set<number>([METRIC_TYPE.histogram, METRIC_TYPE.gaugeHistogram, METRIC_TYPE.summary]);
/** Many families may refer to one long help text, so what a request gains is bounded. Those left out come with a later one. */
const MAX_BYTES = 1_048_576;

/** Collects the type, help and unit that 2.0 has in each series as the records that 1.0 has for each family. */
export class MetadataToV1 {
  readonly out = new Writer();
  readonly #walker: Walker;
  readonly #wants: WantsMetadata;
  /** Metric names, by the place of their symbol. */
  readonly #names = new Set<number>();
  readonly #families = new Set<string>();

  constructor(walker: Walker, wants: WantsMetadata) {
    this.#walker = walker;
    this.#wants = wants;
  }

  /** Looks at the series that the walker stands on. */
  add(): void {
    const { series, texts } = this.#walker;
    if (this.#names.has(series.metricFrom) || this.out.length > MAX_BYTES) return;
    this.#names.add(series.metricFrom);
    const { [V2.metadata.type]: type = 0, [V2.metadata.help]: help = 0, [V2.metadata.unit]: unit = 0 } = this.#fields();
    if (type + help + unit > 0) this.#write(textOf(texts, series.metricFrom, series.metricTo), { type, help, unit });
  }

  #write(name: string, { type, help, unit }: Readonly<Record<'type' | 'help' | 'unit', number>>): void {
    const family = COMPOSED.has(type) ? name.replace(/_(?:bucket|g?sum|g?count)$/u, '') : name;
    if (this.#families.has(family)) return;
    this.#families.add(family);
    if (!this.#wants(family)) return;
    const walker = this.#walker;
    const symbol = (ref: number): Uint8Array =>
      walker.cursor.data.subarray(walker.symbolFrom(ref), walker.symbolTo(ref));
    const record = new Writer();
    record.uint32(V1.metadata.type);
    record.uint32(type > METRIC_TYPE.stateSet ? METRIC_TYPE.unspecified : type);
    record.field(V1.metadata.family, Buffer.from(family));
    record.field(V1.metadata.help, symbol(help));
    record.field(V1.metadata.unit, symbol(unit));
    this.out.field(V1.request.metadata, record.view());
  }

  /** The numbers in the metadata of the series, by their tags. */
  #fields(): Record<number, number> {
    const { cursor, series } = this.#walker;
    const resume = cursor.at;
    const fields: Record<number, number> = {};
    for (cursor.at = series.bodyFrom; cursor.at < series.to;) {
      const tag = cursor.tag();
      if (tag === V2.series.metadata) readNumbers(cursor, fields);
      else cursor.skip(tag);
    }
    cursor.at = resume;
    return fields;
  }
}

function readNumbers(cursor: Cursor, into: Record<number, number>): void {
  for (const to = cursor.end(); cursor.at < to;) {
    const tag = cursor.tag();
    if ((tag & 7) === 0) into[tag] = cursor.uint32();
    else cursor.skip(tag);
  }
}
