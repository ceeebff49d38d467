interface Violation {
  readonly invariant: string;
  /** The cluster's record key. */
  readonly cluster: string;
  readonly detail: string;
}

export interface SeamWidth {
  /** The scenario and the lead of the successor's clock. */
  readonly label: string;
  /** The width in scrape intervals. */
  readonly intervals: number;
}

const MAX_LINES = 10;

/** Collects the violations and statistics of one world. */
export class Findings {
  readonly violations: Violation[] = [];
  readonly widths: SeamWidth[] = [];
  readonly counts = new Map<string, number>();

  /** Formats the first violations. */
  lines(): readonly string[] {
    const shown = this.violations.slice(0, MAX_LINES);
    return [
      `${this.violations.length} violations:`,
      ...shown.map(({ invariant, cluster, detail }) => `  ${invariant} ${cluster}: ${detail}`),
    ];
  }

  violate(invariant: string, cluster: string, detail: string): void {
    this.violations.push({ invariant, cluster, detail });
  }

  count(what: string, by = 1): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + by);
  }
}
