export type RulesViews = Record<never, never>;
export type RulesActions = Record<never, never>;
