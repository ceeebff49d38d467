/** A difference from Prometheus. It has an excuse if the manual announces it. */
export interface Difference {
  readonly what: string;
  readonly excuse?: string | undefined;
}
