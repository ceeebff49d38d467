import { compress, MAX_TEXT_BYTES, type NamedPair } from '@tandem/remote-write';
import { type HttpRequest, type HttpResponse, otlpRefusal } from '@tandem/runtime/server';

import type { Decoded, Decoder, Intake } from '../intake.ts';
import { limitsOf } from '../limits.ts';
import { latestMsOf } from '../plan/future-samples.ts';
import { widened } from '../plan/relabel.ts';
import { parseNamedPair } from '../plan/request.ts';
import { type Refusal, refuse } from '../refusal.ts';
import { decodeJson } from './decode-json.ts';
import { decodeProtobuf } from './decode-protobuf.ts';
import { ENCODINGS, inflateBody } from './encodings.ts';
import { loadType, RefusedRequest, type ResourceMetrics } from './messages.ts';
import { translate } from './translate.ts';

const PROTOBUF = 'application/x-protobuf';
const JSON_TYPE = 'application/json';

/** `max_samples` limits data points, which senders batch by. A histogram makes many samples, so those get more room. */
const SAMPLES_PER_POINT = 4;

/** The decoders allow for at least so many points, so that a low `max_samples` is refused in its own words. */
const MIN_DECODED_POINTS = 100_000;

/** Handles OTLP over HTTP. It responds 200 once the log has the request, even if some data points were rejected. */
export async function handleOtlp(request: HttpRequest, intake: Intake): Promise<HttpResponse> {
  const type = request.headers['content-type']?.split(';')[0]?.trim().toLowerCase();
  const isJson = type === JSON_TYPE;
  const headers = { 'content-type': isJson ? JSON_TYPE : PROTOBUF };
  const decoder = new OtlpDecoder(request, isJson);
  const plan = unsupported(type, decoder.encoding) ?? (await intake.take(request, decoder));
  if (!plan.ok) {
    // Senders of OTLP drop a request on 500, and on the 400 for a body that came too slowly.
    const refusal = plan.status === 500 || plan.reason === 'aborted' ? { ...plan, status: 503 as const } : plan;
    const { status, message: body } = refusal;
    return otlpRefusal({ status, headers: intake.refusalHeaders(refusal), body }, request.headers);
  }
  const { partial } = plan;
  if (partial === undefined) return { status: 200, headers, body: isJson ? '{}' : '' };
  const rejected = partial.dropped.reduce((sum, { samples, points = samples }) => sum + points, 0);
  const response = { partialSuccess: { rejectedDataPoints: String(rejected), errorMessage: partial.message } };
  const body = isJson ? JSON.stringify(response) : RESPONSE.encode(response).finish();
  return { status: 200, headers: { ...headers, ...intake.refusalHeaders(partial) }, body };
}

const RESPONSE = loadType('ExportMetricsServiceResponse');

function unsupported(type: string | undefined, encoding: string): Refusal | undefined {
  if (type !== PROTOBUF && type !== JSON_TYPE) {
    return refuse(415, 'unsupported-content-type', `the Content-Type must be ${PROTOBUF} or ${JSON_TYPE}`);
  }
  if (ENCODINGS.includes(encoding)) return undefined;
  return refuse(415, 'unsupported-encoding', `the Content-Encoding must be one of ${ENCODINGS.join(', ')}`);
}

/** Decodes one request. It never waits, so only one request at a time is in memory in its inflated form. */
class OtlpDecoder implements Decoder {
  readonly name = 'otlp';
  readonly encoding: string;
  readonly #isJson: boolean;
  readonly #named: NamedPair;

  constructor({ headers, query }: HttpRequest, isJson: boolean) {
    this.encoding = (headers['content-encoding'] ?? '').trim().toLowerCase() || 'identity';
    this.#isJson = isJson;
    this.#named = parseNamedPair(query);
  }

  decode(...[bytes, tenant, settings, nowMs]: Parameters<Decoder['decode']>): Decoded | Refusal {
    const limits = limitsOf(settings.limits, tenant);
    const { maxLabels, maxNameBytes, maxValueBytes } = limits.relabeling === undefined ? limits : widened(limits);
    const maxPoints = limits.maxPoints ?? limits.maxSamples;
    const maxSamples = maxPoints * SAMPLES_PER_POINT;
    try {
      const resources = this.#read(bytes, settings.maxDecodedBytes, Math.max(maxPoints, MIN_DECODED_POINTS));
      const { body, partial } = translate(resources, {
        config: settings.otlp,
        labels: settings.labelsOf(tenant),
        named: this.#named,
        latestMs: nowMs + (settings.maxFutureMs ?? Infinity),
        onTimeUntilMs: latestMsOf(nowMs, settings),
        maxLabels,
        maxTextLength: Math.max(MAX_TEXT_BYTES, maxNameBytes, maxValueBytes),
        maxPoints,
        maxSamples,
        maxBytes: settings.maxDecodedBytes,
      });
      return { ok: true, protocol: 'v2', body: compress(body), maxSamples, partial };
    } catch (error) {
      if (error instanceof RefusedRequest) return error.refusal;
      throw error;
    }
  }

  *#read(bytes: Buffer, maxBytes: number, maxPoints: number): Iterable<ResourceMetrics> {
    try {
      const plain = inflateBody(this.encoding, bytes, maxBytes);
      yield* this.#isJson ? decodeJson(plain, maxPoints) : decodeProtobuf(plain, maxPoints);
    } catch (error) {
      if (error instanceof RefusedRequest) throw error;
      throw new RefusedRequest(400, 'invalid-otlp', `cannot decode the request: ${(error as Error).message}`);
    }
  }
}
