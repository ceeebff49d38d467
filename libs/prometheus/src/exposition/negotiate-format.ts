import { ProtobufWriter } from './write-protobuf.ts';
import { TextWriter } from './write-text.ts';
import { type Escaping, ESCAPINGS, type ExpositionWriter } from './writer.ts';

export interface ExpositionFormat {
  readonly contentType: string;
  /** Whether the format can carry native histograms with exponential buckets. */
  readonly hasNativeHistograms: boolean;
  createWriter(): ExpositionWriter;
}

/** One media range of an `Accept` header. */
interface MediaRange {
  /** The supported format that it names, if any. */
  readonly format: 'text' | 'protobuf' | undefined;
  readonly escaping: Escaping | undefined;
  /** The `q` weight, from 0 to 1. */
  readonly quality: number;
}

const PROTOBUF = 'application/vnd.google.protobuf';
const FAMILY_MESSAGE = 'io.prometheus.client.MetricFamily';
const TEXT_VERSION = '0.0.4';

/**
 * Chooses text 0.0.4 or delimited protobuf from an `Accept` header, defaulting to text. The escaping is the last one
 * named in preference order up to the chosen entry.
 */
export function negotiateFormat(accept: string | undefined): ExpositionFormat {
  const accepted = readAccept(accept ?? '');
  const position = accepted.findIndex(({ format }) => format !== undefined);
  const before = position === -1 ? accepted : accepted.slice(0, position + 1);
  const escaping = before.findLast((range) => range.escaping !== undefined)?.escaping;
  if (accepted[position]?.format !== 'protobuf') return textFormat(escaping ?? 'underscores');
  // Prometheus sends `escaping` only with its text formats, although it accepts UTF-8 names in protobuf too. Its own
  // federation then escapes them, which can merge distinct series.
  const anyEscaping = accepted.find((range) => range.escaping !== undefined)?.escaping;
  return protobufFormat(escaping ?? anyEscaping ?? 'underscores');
}

function protobufFormat(escaping: Escaping): ExpositionFormat {
  return {
    contentType: `${PROTOBUF}; proto=${FAMILY_MESSAGE}; encoding=delimited; escaping=${escaping}`,
    hasNativeHistograms: true,
    createWriter: () => new ProtobufWriter(escaping),
  };
}

function textFormat(escaping: Escaping): ExpositionFormat {
  return {
    contentType: `text/plain; version=${TEXT_VERSION}; charset=utf-8; escaping=${escaping}`,
    hasNativeHistograms: false,
    createWriter: () => new TextWriter(escaping),
  };
}

/** Sorts the media ranges by weight. Ties keep their header order. */
function readAccept(header: string): readonly MediaRange[] {
  return header
    .split(',')
    .map((part): MediaRange => {
      const [type = '', ...pairs] = part.split(';').map((piece) => piece.trim());
      const parameters = new Map(pairs.map((pair) => splitPair(pair)));
      const quality = Number(parameters.get('q') ?? 1);
      return {
        format: formatOf(type, parameters),
        escaping: ESCAPINGS.find((known) => known === parameters.get('escaping')),
        quality: Number.isNaN(quality) ? 1 : quality,
      };
    })
    .toSorted((a, b) => b.quality - a.quality);
}

function formatOf(type: string, parameters: ReadonlyMap<string, string>): MediaRange['format'] {
  if (type === 'text/plain') return (parameters.get('version') ?? TEXT_VERSION) === TEXT_VERSION ? 'text' : undefined;
  const isSupported = parameters.get('proto') === FAMILY_MESSAGE && parameters.get('encoding') === 'delimited';
  return type === PROTOBUF && isSupported ? 'protobuf' : undefined;
}

function splitPair(pair: string): readonly [string, string] {
  const at = pair.indexOf('=');
  return at === -1 ? [pair, ''] : [pair.slice(0, at).trim(), pair.slice(at + 1).trim()];
}
