/** Selects which `up` series is emitted for a filled target. */
export type FillUp =
  /** The elected replica's `up` is emitted, which is 0. */
  | 'leader'
  /** The standby's `up` replaces a 0, so it is 1 while either replica reaches the target. */
  | 'any';

export interface FillSettings {
  /** Whether targets that only the elected replica cannot scrape are filled from a standby. */
  readonly enabled: boolean;
  readonly up: FillUp;
}

export const DEFAULT_FILL_SETTINGS: FillSettings = { enabled: true, up: 'leader' };
