export type SystemViews = Record<never, never>;
export type SystemActions = Record<never, never>;
