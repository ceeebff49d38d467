export type AlertsViews = Record<never, never>;
export type AlertsActions = Record<never, never>;
