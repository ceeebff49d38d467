import { ESCAPINGS, type Escaping } from './escape-name.ts';
import { type ExpositionWriter } from './metric-family.ts';
import { ProtobufWriter } from './write-protobuf.ts';
import { TextWriter } from './write-text.ts';

/** What a client is answered in. */
export interface ExpositionFormat {
  readonly contentType: string;
  /** Whether it has a place for native histograms with exponential buckets. */
  readonly hasNativeHistograms: boolean;
  createWriter(): ExpositionWriter;
}

/** A kind of content that a client takes. */
interface Accepted {
  /** Which of ours it is, if any. */
  readonly format: 'text' | 'protobuf' | undefined;
  readonly escaping: Escaping | undefined;
  /** From 0 to 1: how much it is wanted. */
  readonly quality: number;
}

const PROTOBUF = 'application/vnd.google.protobuf';
const FAMILY_MESSAGE = 'io.prometheus.client.MetricFamily';
const TEXT_VERSION = '0.0.4';

/**
 * The format that an `Accept` header asks for: what it wants most among text 0.0.4 and delimited protobuf, text where it wants
 * neither. The escaping of names is the one that was asked for last on the way there.
 */
export function negotiateFormat(accept: string | undefined): ExpositionFormat {
  const accepted = readAccept(accept ?? '');
  const place = accepted.findIndex(({ format }) => format !== undefined);
  const before = place === -1 ? accepted : accepted.slice(0, place + 1);
  const escaping = before.findLast((each) => each.escaping !== undefined)?.escaping;
  if (accepted[place]?.format !== 'protobuf') return textFormat(escaping ?? 'underscores');
  // Prometheus says which names it takes beside its text formats only, although it takes them in protobuf as well. Its own
  // federation escapes them then, and several series may become one.
  const ofAny = accepted.find((each) => each.escaping !== undefined)?.escaping;
  return protobufFormat(escaping ?? ofAny ?? 'underscores');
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

/** What is accepted, the most wanted first; what is wanted alike in the order of the header. */
function readAccept(header: string): readonly Accepted[] {
  return header
    .split(',')
    .map((part): Accepted => {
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

function formatOf(type: string, parameters: ReadonlyMap<string, string>): Accepted['format'] {
  if (type === 'text/plain') return (parameters.get('version') ?? TEXT_VERSION) === TEXT_VERSION ? 'text' : undefined;
  const isOurs = parameters.get('proto') === FAMILY_MESSAGE && parameters.get('encoding') === 'delimited';
  return type === PROTOBUF && isOurs ? 'protobuf' : undefined;
}

function splitPair(pair: string): readonly [string, string] {
  const at = pair.indexOf('=');
  return at === -1 ? [pair, ''] : [pair.slice(0, at).trim(), pair.slice(at + 1).trim()];
}
