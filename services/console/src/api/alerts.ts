export type AlertState = 'active' | 'silenced' | 'inhibited' | 'muted';

export type AlertsViews = Record<never, never>;
export type AlertsActions = Record<never, never>;
