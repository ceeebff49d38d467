/** The part of a situation that the default settings give a healthy stream. */
export const USUAL_SITUATION = {
  windowMs: 120_000,
  fills: true,
  fillsUp: false,
  fillsNewTargets: false,
  isPlain: false,
  mayLackRequest: true,
  waitMs: 10_000,
  awaitsBacklogs: false,
} as const;
