import { Decoding, FAILED, isNull, type Problem, readDocument, ReadingStopped } from '@tandem/alertmanager/go-yaml';
import { type OutputName } from '../../engine/stream-aggregation/stream-aggregation.ts';
import { type PlannedGroup } from '../../engine/plan/plan-groups.ts';

import { readEntry } from './read-entry.ts';
import { aggregationFile } from './schema.ts';
import { substitute } from './substitute.ts';

/** What a file of stream aggregations is read with. */
export interface StreamAggregationOptions {
  /** Its name, for the groups. */
  readonly file: string;
  /** How much longer evaluations wait for late samples, ms. */
  readonly queryOffsetMs: number;
  /** How far samples are kept, ms. */
  readonly maxWindowMs: number;
  /** Whether the targets get the input, too: then no output can have the name of it. */
  readonly isInputForwarded: boolean;
  /** The environment, for `%{NAME}`. */
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** An entry, and what became of it. */
export interface ReadAggregation {
  /** `#2 requests`: its place in the file, and its name. */
  readonly name: string;
  readonly line: number;
  /** The metrics it records, by the name of the output; the metric it is of is `*` where there may be several. */
  readonly records: ReadonlyMap<OutputName, string>;
  /** Whether those are the names of what it is computed from. */
  readonly keepsNames: boolean;
  /** Absent: it cannot be computed on the stream. */
  readonly group?: PlannedGroup;
  /** Why it cannot. */
  readonly refusals: readonly Problem[];
  /** What is worth knowing of its options: some need not be there. */
  readonly notes: readonly Problem[];
}

/** The entries of a file, or everything that is wrong with it, in its order. */
export type StreamAggregationOutcome =
  | { readonly ok: true; readonly aggregations: readonly ReadAggregation[] }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/** Reads a file of `-remoteWrite.streamAggr.config`, checks it as vmagent 1.150 does, and plans its entries. */
export function readStreamAggregation(text: string, options: StreamAggregationOptions): StreamAggregationOutcome {
  const substituted = substitute(text, options.env);
  if (!substituted.ok) return substituted;
  const document = readDocument(substituted.text);
  if (!document.ok) return { ok: false, problems: [document.problem] };
  if (document.root === undefined || isNull(document.root)) return { ok: true, aggregations: [] };
  const decoding = new Decoding('default');
  try {
    const nodes = decoding.read(aggregationFile, document.root, []);
    // Entries that could not be read are missing: those behind them would be called by wrong numbers.
    if (nodes === FAILED || decoding.problems.length > 0) return { ok: false, problems: decoding.problems };
    const before = new Map<string, string>();
    const keys = new Map<string, number>();
    const aggregations = nodes.map((node, index) =>
      readEntry(node, { number: index + 1, decoding, before, keys, ...options }),
    );
    if (decoding.problems.length === 0) return { ok: true, aggregations };
  } catch (stopped) {
    if (!(stopped instanceof ReadingStopped)) throw stopped;
    decoding.fail(stopped.at, stopped.message);
  }
  return { ok: false, problems: decoding.problems };
}
