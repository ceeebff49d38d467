/** What the headers of a record say about its sender. Times are Unix ms. */
export interface Delivery {
  /** A record of nothing but backdated stale markers has none. */
  readonly oldestMs: number | undefined;
  readonly newestMs: number;
  readonly receivedAtMs: number;
  /** The oldest sample that dedup still holds back, among those that the pace of their series does not announce. */
  readonly heldFromMs: number | undefined;
  /** While dedup's clock says that the sender is behind, the time up to which it is complete. */
  readonly behindMs?: number | undefined;
  /** Whether that backlog is over, unless another queue resumes. */
  readonly backlogEnds?: true | undefined;
  /** The sender's own watermark, if other senders hold that of the partition back. */
  readonly watermarkMs?: number | undefined;
}

/** A delivery that shows how far its sender has come. */
export interface SampleDelivery extends Delivery {
  readonly oldestMs: number;
}

/** A sample may take this much longer than any before it. */
export const MARGIN_MS = 1000;
/** A sender with a longer delay is lagging. Prometheus' default queue has at most half of it. */
export const USUAL_DELAY_MS = 10_000;

export function hasSamples(delivery: Delivery): delivery is SampleDelivery {
  return delivery.oldestMs !== undefined;
}
