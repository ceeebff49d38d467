import { type Alert, type Outcome, ownedBy, type PostedAlert } from '@tandem/alertmanager';
import { GoDecoder } from '@tandem/go/json';
import { isRequestUri } from '@tandem/go/net';
import { allOf } from '@tandem/go/outcome';
import { quote } from '@tandem/go/strconv';
import type { HttpResponse } from '@tandem/runtime/server';

import { MAX_ALERT_LENGTH } from '../state/alert-size.ts';
import { inSlices } from '../time/slices.ts';
import type { ApiBackend, Operation } from './backend.ts';
import { emptyResponse, messageResponse, openApiError } from './responses.ts';

const PARSING = 'parsing alerts body from "" failed, because';
/** Go's name for the anonymous struct with the fields that `Alert` lacks. */
const POSTABLE =
  'Go value of type struct { Annotations models.LabelSet "json:\\"annotations,omitempty\\""; ' +
  'EndsAt strfmt.DateTime "json:\\"endsAt,omitempty\\""; StartsAt strfmt.DateTime "json:\\"startsAt,omitempty\\"" }';
/** Go's zero time, 1 January of year 1. Go clients send it for an unset time. */
const GO_ZERO_MS = -62_135_596_800_000;

/** `POST /alerts`. Valid alerts are accepted even if others in the request are invalid. */
export const postAlerts: Operation = async ({ body, tenant }, { backend }) => {
  if (body.kind === 'empty') return openApiError(602, 'alerts in body is required');
  if (body.kind === 'malformed') return openApiError(400, `${PARSING} ${body.error}`);
  const decoded = await decodeAlerts(body.value);
  if (!decoded.ok) return openApiError(400, `${PARSING} ${decoded.error}`);
  const posted: PostedAlert[] = [];
  for (const [index, alert] of decoded.value.entries()) {
    const problem = validateAlert(index, alert, posted.at(-1)?.generatorUrl);
    if (problem !== undefined) return problem;
    posted.push(postedAlert(alert, tenant));
  }
  if (posted.length === 0) return emptyResponse(200);
  const errors = (await putInBatches(posted, backend)).flatMap((outcome) => (outcome.ok ? [] : [outcome.error]));
  return errors.length === 0 ? emptyResponse(200) : messageResponse(400, errors.join('\n'));
};

/** Large enough to keep Prometheus' default batch of 256 alerts together. */
const BATCH = 1024;

async function putInBatches(posted: readonly PostedAlert[], backend: ApiBackend): Promise<readonly Outcome<Alert>[]> {
  const starts = Array.from({ length: Math.ceil(posted.length / BATCH) }, (_, batch) => batch * BATCH);
  const outcomes: ReturnType<ApiBackend['putAlerts']>[] = [];
  await inSlices(starts, (start) => outcomes.push(backend.putAlerts(posted.slice(start, start + BATCH))));
  return (await Promise.all(outcomes)).flat();
}

/** An alert before validation. */
interface RawAlert {
  labels?: Map<string, string> | undefined;
  annotations?: Map<string, string> | undefined;
  startsAtMs?: number | undefined;
  endsAtMs?: number | undefined;
  generatorUrl?: string | undefined;
}

/** The valid times of a request in Unix ms, by their posted value. The alerts of one evaluation share their times. */
type ParsedTimes = Map<unknown, number>;

/** Decodes a null alert as `undefined`. */
async function decodeAlerts(value: unknown): Promise<Outcome<readonly (RawAlert | undefined)[]>> {
  const decoding = new GoDecoder();
  const alerts = decoding.outcome(decoding.array(value, 'Go value of type models.PostableAlerts') ?? []);
  if (!alerts.ok) return alerts;
  const decoded: Outcome<RawAlert | undefined>[] = [];
  const times: ParsedTimes = new Map();
  await inSlices(alerts.value, (item) => decoded.at(-1)?.ok === false || decoded.push(decodeAlert(item, times)));
  return allOf(decoded, (alert) => alert);
}

/** Decodes in two passes like Alertmanager, so that the same error is reported when there are several. */
function decodeAlert(value: unknown, times: ParsedTimes): Outcome<RawAlert | undefined> {
  const first = new GoDecoder();
  const object = first.object(value, POSTABLE);
  if (object === undefined) return first.outcome(undefined);
  const alert: RawAlert = {};
  first.members(object, {
    annotations: (annotations) => (alert.annotations = first.labels(annotations, '.annotations', alert.annotations)),
    endsat: (time) => (alert.endsAtMs = decodeTime(first, time, '.endsAt', times)),
    startsat: (time) => (alert.startsAtMs = decodeTime(first, time, '.startsAt', times)),
  });
  const filled = first.outcome(alert);
  if (!filled.ok) return filled;
  const second = new GoDecoder();
  second.members(object, {
    generatorurl: (url) => (alert.generatorUrl = second.uri(url)),
    labels: (labels) => (alert.labels = second.labels(labels, 'Alert.labels', alert.labels)),
  });
  return second.outcome(alert);
}

function decodeTime(decoder: GoDecoder, value: unknown, field: string, times: ParsedTimes): number | undefined {
  const timeMs = times.get(value) ?? decoder.time(value, field);
  if (timeMs !== undefined) times.set(value, timeMs);
  return timeMs;
}

/** The alerts of a rule follow each other and share their URL, so `validUrl` is that of the previous alert. */
function validateAlert(
  index: number,
  alert: RawAlert | undefined,
  validUrl: string | undefined,
): HttpResponse | undefined {
  if (alert === undefined) return openApiError(602, `${index} in body is required`);
  const { generatorUrl = '', labels } = alert;
  const isNewUrl = generatorUrl !== '' && generatorUrl !== validUrl;
  // A longer URL costs only its own alert, which intake refuses.
  if (isNewUrl && generatorUrl.length <= MAX_ALERT_LENGTH && !isRequestUri(generatorUrl)) {
    return openApiError(601, `${index}.generatorURL in body must be of type uri: ${quote(generatorUrl)}`);
  }
  return labels === undefined ? openApiError(602, `${index}.labels in body is required`) : undefined;
}

function postedAlert(alert: RawAlert | undefined, tenant: string | undefined): PostedAlert {
  return {
    labels: ownedBy(tenant, alert?.labels ?? new Map()),
    annotations: alert?.annotations ?? new Map(),
    startsAtMs: unlessZeroTime(alert?.startsAtMs),
    endsAtMs: unlessZeroTime(alert?.endsAtMs),
    generatorUrl: alert?.generatorUrl ?? '',
  };
}

/** Maps Go's zero time to `undefined`. */
export function unlessZeroTime(timeMs: number | undefined): number | undefined {
  return timeMs === GO_ZERO_MS ? undefined : timeMs;
}
