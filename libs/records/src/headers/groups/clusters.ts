import { group, header } from '../header.ts';
import { BOUND, NUMBER, TARGET_NAMES, TEXT, TIME } from '../types.ts';

export const CLUSTERS_GROUPS = {
  clusters: group('A cluster or shard in `clusters`', ['dedup'], {
    signsOfLife: header('pulses', TEXT, 'The replicas’ signs of life, in JSON.'),
    historyMs: header('history-ts', BOUND, 'How far back the next owner must read to know the series.'),
    silences: header('silent-ms', TEXT, 'For how long each replica has been silent, with commas between them.'),
    unorderedReplicas: header(
      'unordered',
      TEXT,
      'Whether each replica’s requests overtake each other, if those of any do.',
    ),
    catchUps: header(
      'catch-up',
      TEXT,
      'For each replica, six times in ms, a flag and a further time that tell whether it is catching up after a pause, with commas between replicas.',
    ),
    electedAtMs: header('elected-at-ts', BOUND, 'The log time from which the stream has followed its elected replica.'),
    plainUntilMs: header(
      'plain-until-ts',
      BOUND,
      'The log time until which nothing is filled and nothing waits, because a clock was not steady.',
    ),
    electedFromMs: header(
      'elected-from-ts',
      BOUND,
      'The arrival of the last record of the replica that was elected before. No series starts with an earlier record.',
    ),
    filledSeries: header('filled-series', NUMBER, 'The number of series that a standby is supplying.'),
    unheardMs: header(
      'unheard-ms',
      NUMBER,
      'For how long a silent cluster has sent nothing while Tandem could receive.',
    ),
    ownHeardAtMs: header(
      'own-ts',
      NUMBER,
      'When its own senders were last heard, if it has had guests. It is 0 if it has nothing but guests.',
    ),
    ownPausesMs: header(
      'own-pauses-ms',
      TEXT,
      'The recent pauses of its own senders or of a single agent, with commas between them.',
    ),
    upAtMs: header('up-ts', TIME, 'The log time of the last `up` of a pair or single agent, if it has sent any.'),
    witness: header('witness', NUMBER, 'The hash of a target of its own senders, as long as they have sent no `up`.'),
  }),
  audit: group('A result of the audit in `commands`', ['audit'], {
    differing: header('differing', TARGET_NAMES, 'The `job` and `instance` of the targets that differ by replica.'),
  }),
};
