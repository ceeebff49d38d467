import { describeInTurns } from './run.ts';
import { expectToSurviveKills } from './scenarios/kills.ts';

describeInTurns(
  [['nothing is lost or duplicated when they are killed at random moments, then all at once', expectToSurviveKills]],
  'kafka',
);
