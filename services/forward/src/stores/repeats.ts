// Forward delivers at least once, and some stores refuse the samples that they already have.

/** How Prometheus, Mimir, Cortex and Thanos say that a series already has a sample at that time or after it. */
export const IS_TAKEN = /out.of.order sample|sample.out.of.order|duplicate sample|duplicate.timestamp/u;

/** Begins the detail of a reject that got such an answer after an attempt that may have succeeded. It is stored. */
export const MAYBE_REPEAT = 'may be a repeat: ';
