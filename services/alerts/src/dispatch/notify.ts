import {
  entryExpiresAtMs,
  type FlushedAlert,
  isFarAhead,
  type LabelSet,
  type Notification,
  notificationKey,
  type ReceiverData,
  type Suppression,
  type TargetState,
} from '@tandem/alertmanager';
import { CANCELLED, Deadline, sleep, whenAborted } from '@tandem/runtime/time';

import { Attempts, type RetryPause } from './attempts.ts';
import type { FlushDetails, FlushObserver, TargetFlush, TargetOutcome } from './observer.ts';
import { type ClaimContext, OwnClaim } from './own-claim.ts';
import { hashAlerts, type NothingDue, type PlannedNotification, planNotification } from './plan-notification.ts';
import type { SendSlots } from './send-slots.ts';

export interface NotifyContext extends ClaimContext {
  /** Returns a number from 0 to 1, for retry jitter. */
  readonly random: () => number;
  /** Returns the group's current alerts after inhibition, time intervals and silences. */
  readonly read: (flush: TargetFlush) => Suppression;
  /** Checks whether a silence applies to an alert now, or somebody has acknowledged it since it was read. */
  readonly isSilenced: (alert: FlushedAlert) => boolean;
  /** Brings both up to date with the silences that were made during a wait. */
  readonly matchSilences: () => Promise<void>;
  /** Renders the labels of the group's route. */
  readonly routeLabels: () => LabelSet;
  /** Those of the integration. */
  readonly slots: SendSlots;
  readonly observer: FlushObserver;
  /** `--data.retention`, ms. */
  readonly retentionMs: number;
  /** Aborts at shutdown and on reload. */
  readonly stopping: AbortSignal;
  /** Time that an attempt in flight gets to finish after `stopping` aborts. */
  readonly graceMs: number;
}

/**
 * A lost request looks like one to a slow receiver. A receiver that answers within 30 s gets one page. After this time
 * the request goes on, but the next instance sends too.
 */
const UNANSWERED_MS = 33_000;
/** Matching many silences takes long, so a flush does it again only after a wait of this length. */
const REMATCH_MS = 1000;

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

/** The state of one {@link notifyTarget} call. `run` has the steps, and the methods follow in the same order. */
class TargetNotifier {
  readonly #flush: TargetFlush;
  readonly #context: NotifyContext;
  readonly #key: string;
  /** Aborts at the deadline or when the dispatcher stops. */
  readonly #signal: AbortSignal;
  readonly #claim: OwnClaim;
  readonly #attempts = new Attempts();
  /** What the attempts send. Integrations recognise a retry by the identity of its notification. */
  #sending: { readonly planned: PlannedNotification; readonly notification: Notification } | undefined;
  /** Whether the log is unavailable. The flush then sends without a claim, because a duplicate is better than a loss. */
  #failOpen = false;
  /** The other instance that last held the claim. */
  #holder = '';
  /** Whether the flush has ended while it waited for a slot. */
  #isQueued = false;
  #matchedAtMs: number;
  /** The inputs of the latest decision, for the observer. */
  #seen: Pick<FlushDetails, 'suppression' | 'lastNotifiedMs'> = {};

  constructor(flush: TargetFlush, context: NotifyContext, signal: AbortSignal) {
    this.#flush = flush;
    this.#context = context;
    this.#key = notificationKey(flush.target);
    this.#signal = signal;
    this.#matchedAtMs = context.clock.now();
    this.#claim = new OwnClaim(flush.target, context);
  }

  get seen(): Pick<FlushDetails, 'suppression' | 'lastNotifiedMs' | 'attempts'> {
    return { ...this.#seen, attempts: this.#attempts.count };
  }

  async run(): Promise<TargetOutcome> {
    const { clock, slots, random } = this.#context;
    // Wait, so that the instances ahead of this one can send first.
    await sleep(this.#flush.waitMs, this.#signal, clock);

    while (!this.#isOver()) {
      await this.#matchSilencesAfterWait();
      await this.#readLog();
      if (this.#isOver()) break;
      const planned = this.#plan();
      if (planned.kind !== 'due') {
        await this.#claim.giveUp();
        return planned;
      }
      if (await this.#waitedForHolder()) continue;

      // A flush that waits for a slot has no claim yet, so the next instance helps in a storm.
      const alertname = planned.alerts[0]?.labels.get('alertname') ?? '';
      const hasTried = await slots.run(alertname, this.#signal, () => this.#claimAndSend());
      this.#isQueued = hasTried === undefined;
      if (hasTried !== true) continue;

      const pause = this.#hasNothingToSend() ? undefined : this.#attempts.nextPause(random());
      if (pause === undefined) break;
      await this.#pause(pause);
    }
    return this.#finish();
  }

  async #matchSilencesAfterWait(): Promise<void> {
    const { clock, matchSilences } = this.#context;
    if (clock.now() - this.#matchedAtMs < REMATCH_MS) return;
    await matchSilences();
    this.#matchedAtMs = clock.now();
  }

  async #readLog(): Promise<void> {
    const state = await this.#context.log.readToEnd(this.#key, this.#signal);
    if (!this.#isOver()) this.#failOpen = state === undefined;
  }

  /** A retry sends the same again, unless a peer has notified since or somebody has set a silence. */
  #plan(): PlannedNotification | NothingDue {
    const { read, isSilenced, clock } = this.#context;
    const { entry } = this.#state;
    const isUncertain = this.#claim.followsUnfinished(this.#state);
    const tried = this.#sending?.planned;
    if (tried?.lastNotifiedMs === (entry?.timestampMs ?? 0) && !tried.alerts.some(isSilenced)) return tried;
    const suppression = read(this.#flush);
    this.#seen = { suppression, lastNotifiedMs: entry?.timestampMs };
    const knowledge = { entry, isUncertain, failOpen: this.#failOpen, nowMs: clock.now() };
    return planNotification(this.#flush, suppression, knowledge);
  }

  /** If another instance holds the claim, waits until the target's state changes or the claim expires. */
  async #waitedForHolder(): Promise<boolean> {
    const { log, clock } = this.#context;
    const status = this.#claim.statusIn(this.#state);
    if (this.#failOpen || status.kind !== 'held') return false;
    this.#holder = status.owner;
    const deadline = new Deadline(status.untilMs - clock.now(), this.#signal, clock);
    await Promise.race([log.changed(this.#key, deadline.signal), whenAborted(deadline.signal)]);
    deadline.cancel();
    return true;
  }

  /** Makes one attempt. Returns false if it has lost the claim, or if nothing is due any more. */
  async #claimAndSend(): Promise<boolean> {
    await this.#matchSilencesAfterWait();
    if (!(await this.#acquireClaim()) || this.#isOver()) return false;
    const planned = this.#plan();
    if (planned.kind !== 'due') return false;
    if (this.#sending?.planned !== planned) this.#sending = { planned, notification: this.#notificationOf(planned) };
    if (!this.#hasNothingToSend()) await this.#claim.keptDuring(this.#send(this.#sending.notification), UNANSWERED_MS);
    return true;
  }

  /** Returns whether this instance may send. */
  async #acquireClaim(): Promise<boolean> {
    if (this.#failOpen) return true;
    if (this.#claim.statusIn(this.#state).kind === 'held') return false;
    if (await this.#claim.append()) await this.#readLog();
    else this.#failOpen = true;
    return this.#failOpen || this.#claim.statusIn(this.#state).kind === 'mine';
  }

  #notificationOf({ reason, alerts: all, receiverData }: PlannedNotification): Notification {
    const { target, integration, group } = this.#flush;
    const alerts = integration.sendResolved ? all : all.filter(({ resolved }) => !resolved);
    const routeLabels = this.#context.routeLabels();
    return { target, groupLabels: group.group.labels, routeLabels, reason, alerts, receiverData };
  }

  /** Only resolved alerts remain and `send_resolved` is off. This counts as sent. */
  #hasNothingToSend(): boolean {
    return this.#sending?.notification.alerts.length === 0;
  }

  async #send(notification: Notification): Promise<void> {
    const { clock, observer } = this.#context;
    const inFlight = new AbortController();
    const over = (): void => void this.#abortAttempt(inFlight);
    this.#signal.addEventListener('abort', over);
    try {
      const startMs = clock.now();
      const outcome = await this.#flush.integration.send(notification, inFlight.signal);
      this.#attempts.add(outcome, inFlight.signal.aborted);
      observer.attempt(this.#flush, outcome, this.#attempts.count, clock.now() - startMs);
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

  /** The fault may lie with this instance, so the next one may try meanwhile. */
  async #pause({ forMs, bindsPeers }: RetryPause): Promise<void> {
    const { clock } = this.#context;
    if (bindsPeers) {
      await this.#claim.keptDuring(sleep(forMs, this.#signal, clock));
      return;
    }
    await this.#claim.giveUp();
    await sleep(forMs, this.#signal, clock);
  }

  /** Records a notification, which also ends the claim, or gives the claim up. */
  async #finish(): Promise<TargetOutcome> {
    const result = this.#hasNothingToSend() ? NOTHING_TO_SEND : this.#attempts.result;
    const effort = { attempts: this.#attempts.count, failOpen: this.#failOpen };
    if (result?.outcome === 'sent' && this.#sending !== undefined) {
      const { planned, notification } = this.#sending;
      await this.#record(planned, result.receiverData ?? planned.receiverData);
      return { ...effort, kind: 'sent', reason: planned.reason, answer: result.answer, alerts: notification.alerts };
    }
    await this.#claim.giveUp();
    if (result?.outcome === 'failed')
      return { ...effort, kind: 'failed', reason: result.reason, message: result.message };
    if (this.#context.stopping.aborted) return { kind: 'stopped' };
    if (!this.#isQueued) return { kind: 'held', owner: this.#holder };
    return { ...effort, kind: 'failed', reason: 'contextDeadlineExceeded', message: 'all connections were in use' };
  }

  async #record({ alerts, lastNotifiedMs }: PlannedNotification, receiverData: ReceiverData): Promise<void> {
    const { clock, log, retentionMs } = this.#context;
    const { target, group } = this.#flush;
    // Entries are merged by timestamp, so this one must be newer than its predecessor despite any clock skew.
    const nowMs = clock.now();
    const timestampMs = isFarAhead(lastNotifiedMs, nowMs) ? nowMs : Math.max(nowMs, lastNotifiedMs + 1);
    const expiresAtMs = entryExpiresAtMs(timestampMs, group.route.options, retentionMs);
    await log.record({ target, timestampMs, ...hashAlerts(alerts), receiverData, expiresAtMs }, this.#claim.current);
  }

  get #state(): TargetState {
    return this.#context.log.known(this.#key);
  }

  #isOver(): boolean {
    return this.#signal.aborted;
  }
}

const NOTHING_TO_SEND: Attempts['result'] = { outcome: 'sent', answer: '' };
