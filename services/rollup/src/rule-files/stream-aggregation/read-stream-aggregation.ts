import { Decoding, FAILED, isNull, type Problem, readDocument, ReadingStopped } from '@tandem/alertmanager/go-yaml';
import { type OutputName } from '../../engine/stream-aggregation/stream-aggregation.ts';
import { type PlannedGroup } from '../../engine/plan/plan-groups.ts';

import { readEntry } from './read-entry.ts';
import { aggregationFile } from './schema.ts';
import { substitute } from './substitute.ts';

export interface StreamAggregationOptions {
  /** The file name, which becomes part of each group's identity. */
  readonly file: string;
  /** The extra time that evaluations wait for late samples. */
  readonly queryOffsetMs: number;
  /** The longest time that samples are kept. */
  readonly maxWindowMs: number;
  /** Whether the input is also forwarded to the targets, in which case outputs cannot keep its metric names. */
  readonly isInputForwarded: boolean;
  /** The environment, for `%{NAME}`. */
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** An entry with its plan or the reasons it is unsupported. */
export interface ReadAggregation {
  /** The entry's position and name, like `#2 requests`. */
  readonly name: string;
  readonly line: number;
  /** The recorded metric of each output. `*` stands for the input metric if there may be several. */
  readonly records: ReadonlyMap<OutputName, string>;
  /** Whether outputs keep the input's metric names. */
  readonly keepsNames: boolean;
  /** The plan, which is absent if the entry cannot be computed on the stream. */
  readonly group?: PlannedGroup;
  /** The reasons the entry cannot be computed. */
  readonly refusals: readonly Problem[];
  /** Informational notes, for example about unnecessary options. */
  readonly notes: readonly Problem[];
}

/** A file's entries, or all its problems in file order. */
export type StreamAggregationOutcome =
  | { readonly ok: true; readonly aggregations: readonly ReadAggregation[] }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/** Reads a `-remoteWrite.streamAggr.config` file, validates it as vmagent 1.150 does, and plans its entries. */
export function readStreamAggregation(text: string, options: StreamAggregationOptions): StreamAggregationOutcome {
  const substituted = substitute(text, options.env);
  if (!substituted.ok) return substituted;
  const document = readDocument(substituted.text);
  if (!document.ok) return { ok: false, problems: [document.problem] };
  if (document.root === undefined || isNull(document.root)) return { ok: true, aggregations: [] };
  const decoding = new Decoding('default');
  try {
    const nodes = decoding.read(aggregationFile, document.root, []);
    // Undecodable entries are missing from the list, so later ones would be numbered wrongly.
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
