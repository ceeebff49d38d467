import {
  alertHash,
  type Claim,
  claimStatusOf,
  decideNotification,
  entryExpiresAtMs,
  type FailureReason,
  type FlushedAlert,
  type Integration,
  isUncertain,
  type LabelSet,
  type Notification,
  notificationKey,
  type NotificationReason,
  type ReceiverData,
  type SendOutcome,
  type Suppression,
  type TargetState,
  isFarAhead,
} from '@tandem/alertmanager';
import { backoffMs, CANCELLED, type Clock, Deadline, sleep, whenAborted } from '@tandem/runtime/time';

import type { NotificationLog } from '../nflog/notification-log.ts';
import type { FlushDetails, FlushObserver, TargetFlush, TargetOutcome } from './observer.ts';

export interface NotifyContext {
  readonly log: NotificationLog;
  readonly clock: Clock;
  /** The instance name, which is written into its claims. */
  readonly owner: string;
  readonly newClaimId: () => string;
  /** Returns a number from 0 to 1, for retry jitter. */
  readonly random: () => number;
  /** Returns the group's current alerts after inhibition, time intervals and silences. */
  readonly read: (flush: TargetFlush) => Suppression;
  /** Renders the labels of the group's route. */
  readonly routeLabels: () => LabelSet;
  readonly observer: FlushObserver;
  /** `--data.retention`, ms. */
  readonly retentionMs: number;
  /** Aborts at shutdown and on reload. */
  readonly stopping: AbortSignal;
  /** Time that an attempt in flight gets to finish after `stopping` aborts. */
  readonly graceMs: number;
}

/** A notification that is due according to the latest read of the log. */
interface PlannedNotification {
  readonly reason: NotificationReason;
  readonly alerts: readonly FlushedAlert[];
  readonly receiverData: ReceiverData;
  /** Time of the target's previous notification in Unix ms, or 0 if there was none. */
  readonly lastNotifiedMs: number;
}

/** Flushes a group to one integration: wait, decide, claim, send, record. Never rejects. */
export async function notifyTarget(flush: TargetFlush, context: NotifyContext): Promise<TargetOutcome> {
  const beganAtMs = context.clock.now();
  const deadline = new Deadline(flush.deadlineMs - beganAtMs, context.stopping, context.clock);
  try {
    const notifier = new TargetNotifier(flush, context, deadline.signal);
    const outcome = await notifier.run();
    context.observer.ended(flush, outcome, { beganAtMs, endedAtMs: context.clock.now(), ...notifier.seen });
    return outcome;
  } finally {
    deadline.cancel();
  }
}

/**
 * A claim outlasts the flush deadline by this much, so that an instance that fails until the deadline can release it
 * and is not mistaken for dead.
 */
const RELEASE_MS = 1000;

/** The state of one {@link notifyTarget} call. `run` has the steps, and the methods follow in the same order. */
class TargetNotifier {
  readonly #flush: TargetFlush;
  readonly #context: NotifyContext;
  readonly #key: string;
  /** Aborts at the deadline or when the dispatcher stops. */
  readonly #signal: AbortSignal;
  readonly #timeoutMs: number;
  /** The claim that this flush last tried to append. */
  #claim: Pick<Claim, 'owner' | 'id'> | undefined;
  /** True if an earlier claim was abandoned, so its owner may have notified the target without recording it. */
  #isUncertain = false;
  /** The other instance that last held the claim. */
  #holder = '';
  /** The inputs of the latest decision, for the observer. */
  #seen: Pick<FlushDetails, 'suppression' | 'lastNotifiedMs'> = {};

  constructor(flush: TargetFlush, context: NotifyContext, signal: AbortSignal) {
    this.#flush = flush;
    this.#context = context;
    this.#key = notificationKey(flush.target);
    this.#signal = signal;
    this.#timeoutMs = flush.deadlineMs - context.clock.now();
  }

  get seen(): Pick<FlushDetails, 'suppression' | 'lastNotifiedMs'> {
    return this.#seen;
  }

  async run(): Promise<TargetOutcome> {
    const { log, clock, stopping } = this.#context;
    // Wait, so that the instances ahead of this one can send first.
    await sleep(this.#flush.waitMs, this.#signal, clock);

    while (!this.#isOver()) {
      // Decide from the latest state of the notification log whether anything needs sending.
      const state = await log.readToEnd(this.#key, this.#signal);
      if (this.#isOver()) break;
      const planned = this.#decide(state ?? log.known(this.#key));
      if ('kind' in planned) {
        await this.#release();
        return planned;
      }

      // Claim the target and then decide again, because another instance may have sent in the meantime.
      const claim = state === undefined ? 'log-unavailable' : await this.#acquireClaim(state);
      if (claim === 'read-again') continue;

      // Send. Without the log this fails open, because a duplicate is better than a lost notification.
      const failOpen = claim === 'log-unavailable';
      const { sendResolved } = this.#flush.integration;
      const alerts = sendResolved ? planned.alerts : planned.alerts.filter(({ resolved }) => !resolved);
      const result = alerts.length === 0 ? NOTHING_TO_SEND : await this.#send({ ...planned, alerts });
      if (result.outcome === 'failed') {
        await this.#giveUp();
        return { kind: 'failed', attempts: result.attempts, reason: result.reason, message: result.message, failOpen };
      }

      // Record the notification, which also ends the claim.
      const { attempts, sent } = result;
      await this.#record(planned, sent.receiverData ?? planned.receiverData);
      return { kind: 'sent', reason: planned.reason, attempts, answer: sent.answer, failOpen, alerts };
    }

    await this.#giveUp();
    return stopping.aborted ? { kind: 'stopped' } : { kind: 'held', owner: this.#holder };
  }

  #decide(state: TargetState): PlannedNotification | TargetOutcome {
    const suppression = this.#context.read(this.#flush);
    this.#seen = { suppression, lastNotifiedMs: state.entry?.timestampMs };
    const { alerts } = suppression;
    if (alerts.length === 0) return { kind: 'suppressed', suppression };
    const { tickMs, group, integration } = this.#flush;
    // A receiver that saw an alert fire must see it resolve, even if failed flushes let the entry expire.
    const entry = alerts.every(({ resolved }) => resolved) ? state.entry : liveEntry(state, this.#context.clock.now());
    const decision = decideNotification(entry, {
      ...hashAlerts(alerts),
      sendResolved: integration.sendResolved,
      repeatIntervalMs: group.route.options.repeatIntervalMs,
      nowMs: tickMs,
      clockMs: this.#context.clock.now(),
      isUncertain: this.#mayHaveBeenNotified(state),
    });
    if (!decision.send) return { kind: 'skipped', reason: decision.reason };
    const isFirst = decision.reason === 'first notification';
    const receiverData = isFirst || entry === undefined ? new Map() : entry.receiverData;
    return { reason: decision.reason, alerts, receiverData, lastNotifiedMs: state.entry?.timestampMs ?? 0 };
  }

  /** Checks for another flush's unfinished claim. The answer is remembered once our own claim has replaced it. */
  #mayHaveBeenNotified(state: TargetState): boolean {
    const isOwn = state.claim !== undefined && state.claim.id === this.#claim?.id;
    if (!isOwn) this.#isUncertain = isUncertain(state);
    return this.#isUncertain;
  }

  /**
   * Appends a claim, or waits while another instance holds one. The first claim in the log wins, so only the next read
   * shows whether ours did.
   */
  async #acquireClaim(state: TargetState): Promise<'acquired' | 'read-again' | 'log-unavailable'> {
    const { log, clock, owner, newClaimId } = this.#context;
    const status = claimStatusOf(state, this.#claim?.id, clock.now());
    if (status.kind === 'mine') return 'acquired';
    if (status.kind === 'held') {
      this.#holder = status.owner;
      await this.#waitForChange(status.untilMs);
      return 'read-again';
    }
    this.#claim = { owner, id: newClaimId() };
    // The clock may have jumped since the flush began.
    const forMs = Math.min(Math.max(0, this.#flush.deadlineMs - clock.now()), this.#timeoutMs) + RELEASE_MS;
    return (await log.claim(this.#flush.target, this.#claim, forMs)) ? 'read-again' : 'log-unavailable';
  }

  /** Waits until the target's state changes or the claim expires. */
  async #waitForChange(untilMs: number): Promise<void> {
    const { log, clock } = this.#context;
    const deadline = new Deadline(untilMs - clock.now(), this.#signal, clock);
    await Promise.race([log.changed(this.#key, deadline.signal), whenAborted(deadline.signal)]);
    deadline.cancel();
  }

  async #send({ reason, alerts, receiverData }: PlannedNotification): Promise<AttemptsOutcome> {
    const { clock, random, observer } = this.#context;
    const { target, integration, group } = this.#flush;
    const { labels: groupLabels } = group.group;
    const routeLabels = this.#context.routeLabels();
    const notification = { target, groupLabels, routeLabels, reason, alerts, receiverData };
    const onAttempt = (outcome: SendOutcome, attempt: number, durationMs: number): void =>
      observer.attempt(this.#flush, outcome, attempt, durationMs);
    const inFlight = new AbortController();
    const over = (): void => void this.#abortAttempt(inFlight);
    this.#signal.addEventListener('abort', over);
    if (this.#isOver()) over();
    try {
      const options = { clock, random, signal: this.#signal, attemptSignal: inFlight.signal, onAttempt };
      return await sendWithRetries(integration, notification, options);
    } finally {
      this.#signal.removeEventListener('abort', over);
      inFlight.abort(CANCELLED);
    }
  }

  /** Aborts an attempt. On a stop it first gets a grace period, because the receiver may already have accepted it. */
  async #abortAttempt(inFlight: AbortController): Promise<void> {
    const { clock, stopping, graceMs } = this.#context;
    if (stopping.aborted) await sleep(graceMs, inFlight.signal, clock);
    inFlight.abort(stopping.aborted ? undefined : new DOMException('the flush deadline has passed', 'TimeoutError'));
  }

  async #record({ alerts, lastNotifiedMs }: PlannedNotification, receiverData: ReceiverData): Promise<void> {
    const { clock, log, retentionMs } = this.#context;
    const { target, group } = this.#flush;
    // Entries are merged by timestamp, so this one must be newer than its predecessor despite any clock skew.
    const nowMs = clock.now();
    const timestampMs = isFarAhead(lastNotifiedMs, nowMs) ? nowMs : Math.max(nowMs, lastNotifiedMs + 1);
    const expiresAtMs = entryExpiresAtMs(timestampMs, group.route.options, retentionMs);
    await log.record({ target, timestampMs, ...hashAlerts(alerts), receiverData, expiresAtMs }, this.#claim);
  }

  /** If our claim replaced an abandoned one, it is left to expire, so that it preserves the uncertainty. */
  async #giveUp(): Promise<void> {
    if (!this.#isUncertain) await this.#release();
  }

  async #release(): Promise<void> {
    if (this.#claim !== undefined) await this.#context.log.release(this.#flush.target, this.#claim);
  }

  #isOver(): boolean {
    return this.#signal.aborted;
  }
}

/** Only resolved alerts remain and `send_resolved` is off. This counts as sent. */
const NOTHING_TO_SEND: AttemptsOutcome = { outcome: 'sent', attempts: 0, sent: { outcome: 'sent', answer: '' } };

/** Returns the target's last entry unless it has expired. */
function liveEntry({ entry }: TargetState, nowMs: number): TargetState['entry'] {
  return entry !== undefined && entry.expiresAtMs > nowMs ? entry : undefined;
}

function hashAlerts(alerts: readonly FlushedAlert[]): {
  readonly firing: ReadonlySet<string>;
  readonly resolved: ReadonlySet<string>;
} {
  const hashes = (resolved: boolean): ReadonlySet<string> =>
    new Set(alerts.filter((alert) => alert.resolved === resolved).map(({ labels }) => alertHash(labels)));
  return { firing: hashes(false), resolved: hashes(true) };
}

const BACKOFF = { firstMs: 500, factor: 1.5, maxMs: 60_000 };
/** The fraction by which a delay varies in either direction. */
const JITTER = 0.5;

type AttemptsOutcome =
  | { readonly outcome: 'sent'; readonly attempts: number; readonly sent: Extract<SendOutcome, { outcome: 'sent' }> }
  | { readonly outcome: 'failed'; readonly attempts: number; readonly reason: FailureReason; readonly message: string };

interface AttemptsOptions {
  readonly clock: Clock;
  readonly random: () => number;
  /** Stops retrying, at the flush deadline or at shutdown. */
  readonly signal: AbortSignal;
  /** Aborts the attempt in flight. */
  readonly attemptSignal: AbortSignal;
  readonly onAttempt: (outcome: SendOutcome, attempt: number, durationMs: number) => void;
}

/**
 * Sends until an attempt succeeds or fails permanently, or the signal aborts, like Alertmanager's `RetryStage`. An
 * aborted attempt says nothing about the receiver, so the previous failure is reported instead.
 *
 * A partial delivery ends as sent. Otherwise one full mailbox would give the other recipients a copy at every flush,
 * and no notice when the alerts resolve.
 */
export async function sendWithRetries(
  integration: Integration,
  notification: Notification,
  { clock, random, signal, attemptSignal, onAttempt }: AttemptsOptions,
): Promise<AttemptsOutcome> {
  let before: Extract<AttemptsOutcome, { outcome: 'failed' }> | undefined;
  let partial: string | undefined;
  const giveUp = (failed: AttemptsOutcome): AttemptsOutcome =>
    partial === undefined
      ? failed
      : { outcome: 'sent', attempts: failed.attempts, sent: { outcome: 'sent', answer: partial } };
  for (let attempts = 1; ; attempts++) {
    const startMs = clock.now();
    const outcome = await integration.send(notification, attemptSignal);
    onAttempt(outcome, attempts, clock.now() - startMs);
    if (outcome.outcome === 'sent') return { outcome: 'sent', attempts, sent: outcome };
    const { reason, message } = outcome;
    if (outcome.outcome === 'retry' && outcome.isPartial) partial = `partly delivered: ${message}`;
    const failed = { outcome: 'failed', attempts, reason, message } as const;
    if (attemptSignal.aborted && before !== undefined) return giveUp({ ...before, attempts });
    if (outcome.outcome === 'failed') return giveUp(failed);
    const pauseMs = Math.max(jitteredBackoffMs(attempts, random()), outcome.retryAfterMs ?? 0);
    if (!(await sleep(pauseMs, signal, clock))) return giveUp(failed);
    before = failed;
  }
}

/** Returns the delay after a number of consecutive failures, counted from 1. `random` is between 0 and 1. */
function jitteredBackoffMs(failures: number, random: number): number {
  return Math.round(backoffMs(failures, BACKOFF) * (1 - JITTER + 2 * JITTER * random));
}
