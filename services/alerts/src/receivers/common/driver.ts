import type { FailureReason, Integration, Notification, SendOutcome } from '@tandem/alertmanager';
import { defaultHttpConfig } from '@tandem/alertmanager/config';
import { TemplateError } from '@tandem/alertmanager/templates';
import { type ClientContext, HttpClient, oneLine } from '@tandem/runtime/http-client';
import { Deadline } from '@tandem/runtime/time';

import { Attempt, type Channel } from './attempt.ts';
import { clientConfig } from './client-config.ts';
import { fitMessage, renderFitted } from './fit-message.ts';
import { jsonBodyBytes } from './json-body.ts';
import { RateLimits } from './rate-limits.ts';
import type { CommonConfig, OpenContext, ReceiverType } from './receiver-type.ts';
import { type RenderContext, Renderer } from './renderer.ts';
import { Refusal } from './response.ts';
import { describeCause, PartialDelivery, SendError } from './send-error.ts';
import { describeFailure, standInFor } from './template-failure.ts';
import { VENDORS } from './vendors.ts';

/** Alertmanager counts these as `other`, except for the types that list them in `detailedReasons`. */
const DETAILED: readonly FailureReason[] = [
  'templateError',
  'fileReadError',
  'configError',
  'encodingError',
  'requestError',
];

interface Rendered {
  readonly message: unknown;
  /** The failures of the templates whose fields are unfinished. */
  readonly errors: readonly string[];
}

/** Runs an integration of any type: it renders, sends within the timeout, and reports an outcome free of secrets. */
export class Driver implements Integration {
  readonly type: string;
  readonly index: number;
  readonly sendResolved: boolean;
  readonly #definition: ReceiverType;
  readonly #context: ClientContext & RenderContext;
  readonly #channel: Channel<CommonConfig, unknown>;
  readonly #inFlight = new Set<Promise<unknown>>();
  /** Retries reuse the message, because rendering blocks the event loop. */
  readonly #messages = new WeakMap<Notification, Rendered>();

  constructor(definition: ReceiverType, config: CommonConfig, index: number, context: OpenContext & RenderContext) {
    this.type = definition.type;
    this.index = index;
    this.sendResolved = config.send_resolved;
    this.#definition = definition;
    this.#context = context;
    const http = clientConfig(config.http_config ?? defaultHttpConfig());
    this.#channel = {
      config,
      context,
      vendor: VENDORS[definition.type],
      rateLimits: new RateLimits(context.now),
      state: definition.open?.(config, context),
      client: new HttpClient(definition.httpConfig?.(http, config, context) ?? http, context),
    };
  }

  async send(notification: Notification, signal: AbortSignal): Promise<SendOutcome> {
    const { timeout = 0 } = this.#channel.config;
    const deadline = new Deadline(timeout > 0 ? timeout : undefined, signal);
    const attempt = this.#attempt(notification, deadline.signal);
    this.#inFlight.add(attempt);
    try {
      return await attempt;
    } catch (error) {
      return this.#outcomeOf(this.#classify(error, deadline, signal));
    } finally {
      this.#inFlight.delete(attempt);
      deadline.clear();
    }
  }

  /** Waits for attempts in flight, which may have further requests to make, then closes the connections. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#inFlight);
    await Promise.all([this.#channel.client.close(), this.#definition.close?.(this.#channel.state)]);
  }

  async #attempt(notification: Notification, signal: AbortSignal): Promise<SendOutcome> {
    const renderer = new Renderer(notification, this.#context, this.#channel.config.max_alerts);
    const rendered = this.#messages.get(notification) ?? this.#render(notification);
    this.#messages.set(notification, rendered);
    const { message, errors } = rendered;
    try {
      const { answer, receiverData } = await this.#definition.send(
        message,
        new Attempt(this.#channel, renderer, signal),
      );
      return { outcome: 'sent', answer, ...(receiverData && { receiverData }), ...unfinished(answer, errors) };
    } catch (error) {
      throw error instanceof Refusal && error.status === 413 ? this.#halve(notification, rendered, error) : error;
    }
  }

  /** A service or its proxy may take less than its vendor documents. The retry then gets a smaller message. */
  #halve(notification: Notification, { message, errors }: Rendered, refusal: Refusal): SendError {
    if (!this.#channel.vendor.halvesAfter413) return refusal;
    const smaller = fitMessage(message, Math.floor(jsonBodyBytes(message) / 2), this.#context.warn);
    if (smaller === message) return refusal;
    this.#messages.set(notification, { message: smaller, errors });
    return new SendError('retry', refusal.reason, refusal.message);
  }

  #render(notification: Notification): Rendered {
    const { config } = this.#channel;
    const tolerance = this.#definition.toleratesTemplateErrors ? 'all' : 'late';
    const context: RenderContext = {
      ...this.#context,
      standInFor: (source) => standInFor(source, this.#definition.type, config),
    };
    const renderer = new Renderer(notification, context, config.max_alerts, tolerance);
    try {
      const message = renderFitted(this.#definition, config, renderer);
      const described = renderer.errors.map((error) => this.#context.redactor.redact(describeFailure(error, config)));
      const errors = [...new Set(described)].map((error) => oneLine(error));
      for (const error of errors) renderer.warn(`a field is incomplete, because its template failed: ${error}`);
      return { message, errors };
    } catch (error) {
      throw error instanceof SendError ? error : renderFailure(error);
    }
  }

  #classify(error: unknown, deadline: Deadline, signal: AbortSignal): SendError {
    if (error instanceof SendError) return error;
    if (error instanceof TemplateError) return renderFailure(error);
    if (deadline.expired) {
      const reason = this.#definition.detailedReasons?.includes('requestError') ? 'contextDeadlineExceeded' : 'other';
      return new SendError('retry', reason, `no answer within the timeout of ${this.#channel.config.timeout ?? 0} ms`);
    }
    if (signal.aborted) {
      const reason = isTimeout(signal.reason) ? 'contextDeadlineExceeded' : 'contextCanceled';
      return new SendError('retry', reason, 'no answer before the end of the flush');
    }
    return new SendError('retry', 'requestError', `cannot reach the receiver: ${describeCause(error)}`);
  }

  #outcomeOf(error: SendError): SendOutcome {
    const { outcome, reason, message } = error;
    const retryAfterMs =
      outcome === 'retry' ? Math.max(error.retryAfterMs ?? 0, this.#channel.vendor.minPauseMs ?? 0) : 0;
    const isOther = DETAILED.includes(reason) && !this.#definition.detailedReasons?.includes(reason);
    return {
      outcome,
      reason: isOther ? 'other' : reason,
      message: oneLine(this.#context.redactor.redact(message)),
      ...(retryAfterMs === 0 ? {} : { retryAfterMs }),
      ...(error instanceof PartialDelivery && { isPartial: true }),
    };
  }
}

/** The answer is what the notification log shows, so it names the errors too. */
function unfinished(answer: string, errors: readonly string[]): { answer?: string; templateErrors?: number } {
  if (errors.length === 0) return {};
  return { answer: `${answer}, but a template failed: ${errors.join('; ')}`, templateErrors: errors.length };
}

function renderFailure(error: unknown): SendError {
  return new SendError('failed', 'templateError', `cannot render the notification: ${describeCause(error)}`);
}

/** Recognizes the abort reason of `AbortSignal.timeout`. */
function isTimeout(reason: unknown): boolean {
  return typeof reason === 'object' && reason !== null && 'name' in reason && reason.name === 'TimeoutError';
}
