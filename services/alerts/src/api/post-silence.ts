import type { Outcome, RequestedMatcher } from '@tandem/alertmanager';
import { fieldOf, GoDecoder, jsonString } from '@tandem/go/json';
import type { HttpResponse } from '@tandem/runtime/server';

import { MAX_RECORD_BYTES, type SetSilenceOutcome } from '../silences/silence-topic.ts';
import { type FieldLength, lengthOfPairs, longestOf } from '../state/alert-size.ts';
import type { ApiBackend, Operation } from './backend.ts';
import { matchTypeOf } from './matcher-views.ts';
import { unlessZeroTime } from './post-alerts.ts';
import { jsonResponse, messageResponse, openApiError, withWarning } from './responses.ts';

const PARSING = 'parsing silence body from "" failed, because';
/** Go's name for the anonymous struct with the field that `Silence` lacks. */
const POSTABLE = 'Go value of type struct { ID string "json:\\"id,omitempty\\"" }';
/** An unset time compares as earlier than any other. */
const NOT_SET = Number.NEGATIVE_INFINITY;

/** `POST /silences` creates or updates a silence. */
export const postSilence: Operation = async ({ body }, { backend }) => {
  if (body.kind === 'empty') return required('silence');
  if (body.kind === 'malformed') return openApiError(400, `${PARSING} ${body.error}`);
  const decoded = decodeSilence(body.value);
  if (!decoded.ok) return openApiError(400, `${PARSING} ${decoded.error}`);
  const tooLarge = sizeProblem(decoded.value);
  if (tooLarge !== undefined) return messageResponse(400, tooLarge);
  const { id = '', comment, createdBy, startsAtMs, endsAtMs, annotations = new Map<string, string>() } = decoded.value;
  // go-openapi reports the first missing field in alphabetical order.
  if (comment === undefined) return required('comment');
  if (createdBy === undefined) return required('createdBy');
  if (endsAtMs === undefined) return required('endsAt');
  const matchers = checkMatchers(decoded.value.matchers);
  if ('status' in matchers) return matchers;
  if (startsAtMs === undefined) return required('startsAt');
  const start = unlessZeroTime(startsAtMs);
  const end = unlessZeroTime(endsAtMs) ?? NOT_SET;
  if ((start ?? NOT_SET) >= end)
    return messageResponse(400, 'Failed to create silence: start time must be before end time');
  if (end < backend.now()) return messageResponse(400, "Failed to create silence: end time can't be in the past");
  const requested = { comment, createdBy, annotations, matcherSets: [matchers], startsAtMs: start, endsAtMs: end };
  return toResponse(await backend.setSilence(id === '' ? undefined : id, requested), backend);
};

/** A matcher takes at least this much of a record besides its texts. */
const MATCHER_BYTES = 6;

/** Refuses what no record can hold, before any text is read. The exact size is checked when the silence is stored. */
function sizeProblem({
  id = '',
  comment = '',
  createdBy = '',
  matchers = [],
  annotations,
}: RawSilence): string | undefined {
  const lengthOf = ({ name = '', value = '' }: RawMatcher = {}): number => MATCHER_BYTES + name.length + value.length;
  const fields: readonly FieldLength[] = [
    ['id', id.length],
    ['comment', comment.length],
    ['createdBy', createdBy.length],
    ['matchers', matchers.reduce((sum, matcher) => sum + lengthOf(matcher), 0)],
    lengthOfPairs('annotations', annotations ?? new Map()),
  ];
  const bytes = fields.reduce((sum, [, length]) => sum + length, 0);
  if (bytes <= MAX_RECORD_BYTES) return undefined;
  return `silence exceeded maximum size: ${bytes} bytes (limit: ${MAX_RECORD_BYTES} bytes), most of all in ${longestOf(fields)}`;
}

function toResponse(outcome: SetSilenceOutcome, backend: ApiBackend): HttpResponse {
  switch (outcome.kind) {
    case 'set':
      return jsonResponse(withWarning(`{"silenceID":${jsonString(outcome.id)}}`, backend.silenceWarning(outcome.id)));
    case 'invalid':
      return messageResponse(400, `invalid silence: ${outcome.error}`);
    case 'limited':
      return messageResponse(400, outcome.error);
    case 'not-found':
      return messageResponse(404, 'silence not found');
    case 'log-unavailable':
      // The OpenAPI spec has no 5xx for this request, and generated clients drop the text of a status that it lacks.
      return messageResponse(400, `cannot set the silence: ${outcome.error}, try again`);
  }
}

/** A silence before validation. */
interface RawSilence {
  id?: string | undefined;
  matchers?: readonly (RawMatcher | undefined)[] | undefined;
  startsAtMs?: number | undefined;
  endsAtMs?: number | undefined;
  createdBy?: string | undefined;
  comment?: string | undefined;
  annotations?: Map<string, string> | undefined;
}

interface RawMatcher {
  name?: string | undefined;
  value?: string | undefined;
  isRegex?: boolean | undefined;
  isEqual?: boolean | undefined;
}

/** Decodes in two passes like Alertmanager, so that the same error is reported when there are several. */
function decodeSilence(value: unknown): Outcome<RawSilence> {
  const first = new GoDecoder();
  const object = first.object(value, POSTABLE) ?? {};
  const silence: RawSilence = {};
  first.members(object, { id: (id) => (silence.id = first.text(id, '.id')) });
  const filled = first.outcome(silence);
  if (!filled.ok) return filled;
  const second = new GoDecoder();
  second.members(object, {
    annotations: (annotations) =>
      (silence.annotations = second.labels(annotations, 'Silence.annotations', silence.annotations)),
    comment: (comment) => (silence.comment = second.text(comment, 'Silence.comment')),
    createdby: (author) => (silence.createdBy = second.text(author, 'Silence.createdBy')),
    endsat: (time) => (silence.endsAtMs = second.time(time, 'Silence.endsAt')),
    matchers: (matchers) => (silence.matchers = decodeMatchers(second, matchers)),
    startsat: (time) => (silence.startsAtMs = second.time(time, 'Silence.startsAt')),
  });
  return second.outcome(silence);
}

function decodeMatchers(decoding: GoDecoder, value: unknown): RawSilence['matchers'] {
  const matchers = decoding.array(value, fieldOf('Silence.matchers', 'models.Matchers'));
  return matchers?.map((item, index) => decodeMatcher(decoding, item, `Silence.matchers.${index}`));
}

function decodeMatcher(decoding: GoDecoder, value: unknown, path: string): RawMatcher | undefined {
  const object = decoding.object(value, fieldOf(path, 'models.Matcher'));
  if (object === undefined) return undefined;
  const matcher: RawMatcher = {};
  decoding.members(object, {
    isequal: (flag) => (matcher.isEqual = decoding.flag(flag, `${path}.isEqual`)),
    isregex: (flag) => (matcher.isRegex = decoding.flag(flag, `${path}.isRegex`)),
    name: (name) => (matcher.name = decoding.text(name, `${path}.name`)),
    value: (of) => (matcher.value = decoding.text(of, `${path}.value`)),
  });
  return matcher;
}

function checkMatchers(matchers: RawSilence['matchers']): readonly RequestedMatcher[] | HttpResponse {
  if (matchers === undefined) return required('matchers');
  if (matchers.length === 0) return openApiError(612, 'matchers in body should have at least 1 items');
  const requested: RequestedMatcher[] = [];
  for (const [index, matcher] of matchers.entries()) {
    if (matcher === undefined) return required(`matchers.${index}`);
    const { name, value, isRegex, isEqual = true } = matcher;
    if (isRegex === undefined) return required(`matchers.${index}.isRegex`);
    if (name === undefined) return required(`matchers.${index}.name`);
    if (value === undefined) return required(`matchers.${index}.value`);
    requested.push({ type: matchTypeOf({ isEqual, isRegex }), name, value });
  }
  return requested;
}

function required(name: string): HttpResponse {
  return openApiError(602, `${name} in body is required`);
}
