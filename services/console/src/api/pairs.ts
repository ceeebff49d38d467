export type PairsViews = Record<never, never>;
export type PairsActions = Record<never, never>;
