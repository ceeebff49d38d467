/** What a record says about a single agent, besides that it has sent a request. */
export const AGENT_NEWS = {
  up: 'The request has an `up` with its cluster label, or the URL or `dedup.names` calls it a cluster.',
  leaving: 'The request has nothing but stale markers.',
  ended: 'It has no clock any more.',
  retired: 'An operator has retired it.',
} as const;

export type AgentNews = keyof typeof AGENT_NEWS;
