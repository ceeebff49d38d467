import { topicName } from '@tandem/log';

/** The full names of the topics that `tandem ha` uses. */
export interface HaTopics {
  readonly clusters: string;
  readonly elections: string;
  readonly samples: string;
  readonly heartbeats: string;
  readonly deduped: string;
  readonly commands: string;
  readonly ledger: string;
  readonly tallies: string;
}

export function haTopics(prefix: string): HaTopics {
  return {
    clusters: topicName(prefix, 'clusters'),
    elections: topicName(prefix, 'elections'),
    samples: topicName(prefix, 'samples'),
    heartbeats: topicName(prefix, 'heartbeats'),
    deduped: topicName(prefix, 'deduped'),
    commands: topicName(prefix, 'commands'),
    ledger: topicName(prefix, 'ledger'),
    tallies: topicName(prefix, 'tallies'),
  };
}
