import {
  alertHash,
  decideNotification,
  entryExpiresAtMs,
  isUncertain,
  notificationKey,
  standingOf,
  type Claim,
  type FlushedAlert,
  type NotificationReason,
  type ReceiverData,
  type SendOutcome,
  type Suppression,
  type TargetState,
} from '@tandem/alertmanager';

import { OVER, type AlertsClock } from '../clock.ts';
import { sendWithRetries, type AttemptsOutcome } from './attempts.ts';
import { type NotificationLog } from './notification-log.ts';
import { type FlushObserver, type FlushPassage, type TargetFlush, type TargetOutcome } from './target-flush.ts';

export interface NotifyContext {
  readonly log: NotificationLog;
  readonly clock: AlertsClock;
  /** The instance name, which is written into its claims. */
  readonly owner: string;
  readonly newClaimId: () => string;
  /** Returns a number from 0 to 1, for retry jitter. */
  readonly random: () => number;
  /** Returns the group's current alerts after inhibition, time intervals and silences. */
  readonly read: (flush: TargetFlush) => Suppression;
  readonly observer: FlushObserver;
  /** `--data.retention`, ms. */
  readonly retentionMs: number;
  /** Aborts at shutdown and on reload. */
  readonly stopping: AbortSignal;
  /** Time that an attempt in flight gets to finish after `stopping` aborts. */
  readonly graceMs: number;
}

/** A notification that is due according to the latest read of the log. */
interface Intended {
  readonly reason: NotificationReason;
  readonly alerts: readonly FlushedAlert[];
  readonly receiverData: ReceiverData;
  /** Time of the target's previous notification in Unix ms, or 0 if there was none. */
  readonly toldAtMs: number;
}

/** Flushes a group to one integration: wait, decide, claim, send, record. Never rejects. */
export async function notifyTarget(flush: TargetFlush, context: NotifyContext): Promise<TargetOutcome> {
  const ending = new AbortController();
  const end = (): void => ending.abort(OVER);
  context.stopping.addEventListener('abort', end);
  const beganAtMs = context.clock.now();
  const leftMs = flush.deadlineMs - beganAtMs;
  void context.clock.sleep(leftMs, ending.signal).then(end);
  if (context.stopping.aborted) end();
  try {
    await context.clock.sleep(flush.waitMs, ending.signal);
    const notifier = new TargetNotifier(flush, context, ending.signal);
    const outcome = await notifier.run();
    context.observer.ended(flush, outcome, { beganAtMs, endedAtMs: context.clock.now(), ...notifier.seen });
    return outcome;
  } finally {
    context.stopping.removeEventListener('abort', end);
    end();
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
  /** The claim that this flush last tried to append. */
  #claim: Pick<Claim, 'owner' | 'id'> | undefined;
  /** True if an earlier claim was abandoned, so its owner may have notified the target without recording it. */
  #isUncertain = false;
  /** The other instance that last held the claim. */
  #holder = '';
  /** The inputs of the latest decision, for the observer. */
  #seen: Pick<FlushPassage, 'suppression' | 'toldAtMs'> = {};

  constructor(flush: TargetFlush, context: NotifyContext, signal: AbortSignal) {
    this.#flush = flush;
    this.#context = context;
    this.#key = notificationKey(flush.target);
    this.#signal = signal;
  }

  get seen(): Pick<FlushPassage, 'suppression' | 'toldAtMs'> {
    return this.#seen;
  }

  async run(): Promise<TargetOutcome> {
    const { log, stopping } = this.#context;
    while (!this.#isOver()) {
      const state = await log.readToEnd(this.#key, this.#signal);
      if (this.#isOver()) break;
      const intended = this.#decide(state ?? log.known(this.#key));
      if ('kind' in intended) {
        await this.#release();
        return intended;
      }
      const may = state === undefined ? 'nobody-asked' : await this.#obtain(state);
      if (may !== 'not-yet') return this.#send(intended, may === 'nobody-asked');
    }
    await this.#giveUp();
    return stopping.aborted ? { kind: 'stopped' } : { kind: 'held', owner: this.#holder };
  }

  #isOver(): boolean {
    return this.#signal.aborted;
  }

  #decide(state: TargetState): Intended | TargetOutcome {
    const suppression = this.#context.read(this.#flush);
    this.#seen = { suppression, toldAtMs: state.entry?.timestampMs };
    const { alerts } = suppression;
    if (alerts.length === 0) return { kind: 'suppressed', suppression };
    const { tickMs, group, integration } = this.#flush;
    // A receiver that saw an alert fire must see it resolve, even if failed flushes let the entry expire.
    const entry = alerts.every(({ resolved }) => resolved) ? state.entry : liveEntry(state, this.#context.clock.now());
    const decision = decideNotification(entry, {
      ...hashesOf(alerts),
      sendResolved: integration.sendResolved,
      repeatIntervalMs: group.route.options.repeatIntervalMs,
      nowMs: tickMs,
      isUncertain: this.#mayHaveBeenTold(state),
    });
    if (!decision.send) return { kind: 'skipped', reason: decision.reason };
    const isFirst = decision.reason === 'first notification';
    const receiverData = isFirst || entry === undefined ? new Map() : entry.receiverData;
    return { reason: decision.reason, alerts, receiverData, toldAtMs: state.entry?.timestampMs ?? 0 };
  }

  /** Checks for another flush's unfinished claim. The answer is remembered once our own claim has replaced it. */
  #mayHaveBeenTold(state: TargetState): boolean {
    const isOwn = state.claim !== undefined && state.claim.id === this.#claim?.id;
    if (!isOwn) this.#isUncertain = isUncertain(state);
    return this.#isUncertain;
  }

  /**
   * Appends a claim, or waits while another instance holds one. The first claim in the log wins, so only the next read
   * shows whether ours did.
   */
  async #obtain(state: TargetState): Promise<'yes' | 'not-yet' | 'nobody-asked'> {
    const { log, clock, owner, newClaimId } = this.#context;
    const standing = standingOf(state, this.#claim?.id, clock.now());
    if (standing.kind === 'mine') return 'yes';
    if (standing.kind === 'held') {
      this.#holder = standing.owner;
      await this.#changeOrEnd(standing.untilMs);
      return 'not-yet';
    }
    this.#claim = { owner, id: newClaimId() };
    const forMs = this.#flush.deadlineMs + RELEASE_MS - clock.now();
    return (await log.claim(this.#flush.target, this.#claim, forMs)) ? 'not-yet' : 'nobody-asked';
  }

  /** Waits until the target's state changes or the claim expires. */
  async #changeOrEnd(untilMs: number): Promise<void> {
    const { log, clock } = this.#context;
    const either = new AbortController();
    const stop = (): void => either.abort(OVER);
    this.#signal.addEventListener('abort', stop);
    await Promise.race([log.changed(this.#key, either.signal), clock.sleep(untilMs - clock.now(), either.signal)]);
    this.#signal.removeEventListener('abort', stop);
    stop();
  }

  /** If our claim replaced an abandoned one, it is left to expire, so that it preserves the uncertainty. */
  async #giveUp(): Promise<void> {
    if (!this.#isUncertain) await this.#release();
  }

  async #release(): Promise<void> {
    if (this.#claim !== undefined) await this.#context.log.release(this.#flush.target, this.#claim);
  }

  async #send(intended: Intended, failOpen: boolean): Promise<TargetOutcome> {
    const { integration } = this.#flush;
    const alerts = integration.sendResolved ? intended.alerts : intended.alerts.filter(({ resolved }) => !resolved);
    const result = alerts.length === 0 ? NOTHING_TO_SEND : await this.#attempt({ ...intended, alerts });
    if (result.outcome === 'failed') {
      await this.#giveUp();
      return { kind: 'failed', attempts: result.attempts, reason: result.reason, message: result.message, failOpen };
    }
    const { attempts, sent } = result;
    await this.#record(intended, sent.receiverData ?? intended.receiverData);
    return { kind: 'sent', reason: intended.reason, attempts, answer: sent.answer, failOpen, alerts };
  }

  async #attempt({ reason, alerts, receiverData }: Intended): Promise<AttemptsOutcome> {
    const { clock, random, observer } = this.#context;
    const { target, integration, group } = this.#flush;
    const { labels: groupLabels } = group.group;
    const { labels: routeLabels } = group.route.options;
    const notification = { target, groupLabels, routeLabels, reason, alerts, receiverData };
    const onAttempt = (outcome: SendOutcome, attempt: number, durationMs: number): void =>
      observer.attempt(this.#flush, outcome, attempt, durationMs);
    const cut = new AbortController();
    const over = (): void => void this.#cutSoon(cut);
    this.#signal.addEventListener('abort', over);
    if (this.#isOver()) over();
    try {
      const options = { clock, random, signal: this.#signal, cut: cut.signal, onAttempt };
      return await sendWithRetries(integration, notification, options);
    } finally {
      this.#signal.removeEventListener('abort', over);
      cut.abort(OVER);
    }
  }

  /** Aborts an attempt. On a stop it first gets a grace period, because the receiver may already have accepted it. */
  async #cutSoon(cut: AbortController): Promise<void> {
    const { clock, stopping, graceMs } = this.#context;
    if (stopping.aborted) await clock.sleep(graceMs, cut.signal);
    cut.abort(stopping.aborted ? undefined : new DOMException('the flush is over', 'TimeoutError'));
  }

  async #record({ alerts, toldAtMs }: Intended, receiverData: ReceiverData): Promise<void> {
    const { clock, log, retentionMs } = this.#context;
    const { target, group } = this.#flush;
    // Entries are merged by timestamp, so this one must be newer than its predecessor despite any clock skew.
    const timestampMs = Math.max(clock.now(), toldAtMs + 1);
    const expiresAtMs = entryExpiresAtMs(timestampMs, group.route.options, retentionMs);
    await log.record({ target, timestampMs, ...hashesOf(alerts), receiverData, expiresAtMs }, this.#claim);
  }
}

/** Only resolved alerts remain and `send_resolved` is off. This counts as sent. */
const NOTHING_TO_SEND: AttemptsOutcome = { outcome: 'sent', attempts: 0, sent: { outcome: 'sent', answer: '' } };

/** What a target was told, unless that has expired. */
function liveEntry({ entry }: TargetState, nowMs: number): TargetState['entry'] {
  return entry !== undefined && entry.expiresAtMs > nowMs ? entry : undefined;
}

function hashesOf(alerts: readonly FlushedAlert[]): {
  readonly firing: ReadonlySet<string>;
  readonly resolved: ReadonlySet<string>;
} {
  const hashes = (resolved: boolean): ReadonlySet<string> =>
    new Set(alerts.filter((alert) => alert.resolved === resolved).map(({ labels }) => alertHash(labels)));
  return { firing: hashes(false), resolved: hashes(true) };
}
