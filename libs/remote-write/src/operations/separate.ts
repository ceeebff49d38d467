import type { Failure } from '../problem.ts';
import type { Protocol } from '../protocol.ts';
import { builderFor, buildWithMetadata, copyMetadata } from '../wire/request-builder.ts';
import { walkOver } from '../wire/walker.ts';

/** Two uncompressed requests. Each may be empty, or the input itself. */
export interface Separated {
  readonly ok: true;
  readonly labeled: Uint8Array;
  /** The other series, and the metadata records of 1.0. */
  readonly rest: Uint8Array;
}

const NOTHING = new Uint8Array(0);

/** Separates the series that have `label` and lack `unless` from all others. */
export function separateByLabel(
  protocol: Protocol,
  data: Uint8Array,
  label: string,
  unless: string,
): Separated | Failure {
  const options = { clusterLabel: label, replicaLabel: unless };
  return walkOver(protocol, data, options, (walker): Separated => {
    const hasLabel: boolean[] = [];
    const { series } = walker;
    while (walker.next())
      hasLabel.push(series.clusterFrom !== series.clusterTo && series.replicaFrom === series.replicaTo);
    if (!hasLabel.includes(true)) return { ok: true, labeled: NOTHING, rest: data };
    if (!hasLabel.includes(false) && walker.metadata.length === 0) return { ok: true, labeled: data, rest: NOTHING };
    const again = walker.restart(data.length, options);
    const labeled = builderFor(again);
    const rest = builderFor(again);
    for (let index = 0; again.next(); index++) (hasLabel[index] === true ? labeled : rest).add();
    return { ok: true, labeled: labeled.build(), rest: buildWithMetadata(rest, copyMetadata(again)) };
  });
}
