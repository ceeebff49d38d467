/** What a record says about a single agent, besides that it has sent a request. */
export const AGENT_NEWS = {
  up: 'The request has an `up` with its cluster label.',
  leaving: 'The request has nothing but stale markers.',
  shared: 'The label is that of some targets, and not of their sender.',
  removed: 'Its Prometheus goes on without it. This may also be said of a pair’s name.',
  ended: 'It has no clock any more.',
  retired: 'An operator has retired it.',
} as const;

export type AgentNews = keyof typeof AGENT_NEWS;
