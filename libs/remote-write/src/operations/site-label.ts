// If the cluster label is the Operator's `prometheus`, the label `cluster` is part of a cluster's name too.
import { type NameParts, operatorName, RESOURCE_LABEL, SITE_LABEL } from '@tandem/prometheus/series';

import { spanEquals } from '../protobuf/cursor.ts';
import type { LabelSpan } from '../wire/series-state.ts';
import type { Walker } from '../wire/walker.ts';
import type { HaLabels } from './scan.ts';

const SITE = Buffer.from(SITE_LABEL);

export function hasSiteInName({ clusterLabel, replicaLabel }: HaLabels): boolean {
  return clusterLabel === RESOURCE_LABEL && replicaLabel !== SITE_LABEL;
}

/** Returns the name of a cluster, which is empty for series without the cluster label. */
export function nameWithSite(parts: NameParts): string {
  return parts.resource === '' ? '' : operatorName(parts);
}

/** Finds the label `cluster` of a walker's series, which the parser knows only as a cluster label. */
export class SiteLabel {
  /** The offsets of the value after {@link read}. They are equal if the series has none. */
  from = 0;
  to = 0;
  readonly #walker: Walker;
  readonly #isWanted: boolean;
  readonly #span: LabelSpan = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };

  constructor(walker: Walker, labels: HaLabels) {
    this.#walker = walker;
    this.#isWanted = hasSiteInName(labels);
  }

  read(): void {
    if (!this.#isWanted) return;
    const walker = this.#walker;
    const span = this.#span;
    this.to = this.from;
    for (let index = 0; index < walker.labelCount(); index++) {
      walker.readLabel(index, span);
      if (!spanEquals(walker.cursor.data, span.nameFrom, span.nameTo, SITE)) continue;
      this.from = span.valueFrom;
      this.to = span.valueTo;
      return;
    }
  }
}
