import {
  createMatcher,
  failure,
  type Matcher,
  type MatchType,
  type Outcome,
  type Silence,
  success,
} from '@tandem/alertmanager';
import { allOf } from '@tandem/go/outcome';
import type { LogRecord } from '@tandem/log';
import { silenceRecord } from '@tandem/records';

import type { EncodedRecord } from '../log/keys.ts';

const MATCH_TYPES: readonly MatchType[] = ['=', '!=', '=~', '!~'];

export function encodeSilence(silence: Silence): Omit<EncodedRecord, 'key'> {
  return silenceRecord.encode({
    ...silence,
    matcherSets: silence.matcherSets.map((set) => set.map(({ type, name, value }) => ({ type, name, value }))),
    annotations: Object.fromEntries(silence.annotations),
  });
}

export function decodeSilence(record: LogRecord): Outcome<Silence> {
  const decoded = silenceRecord.decode(record);
  if (!decoded.ok) return failure(decoded.problem);
  const { matcherSets, annotations, ...rest } = decoded.value;
  const sets = allOf(matcherSets, (set) => allOf(set, readMatcher));
  if (!sets.ok) return failure(`cannot read Silence: ${sets.error}`);
  return success({ ...rest, matcherSets: sets.value, annotations: new Map(Object.entries(annotations)) });
}

function readMatcher({ type, name, value }: Readonly<Record<'type' | 'name' | 'value', string>>): Outcome<Matcher> {
  const known = MATCH_TYPES.find((each) => each === type);
  return known === undefined ? failure(`it has the operator "${type}"`) : createMatcher(known, name, value);
}
