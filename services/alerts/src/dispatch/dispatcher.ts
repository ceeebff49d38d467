import {
  type Alert,
  alertHash,
  type FailureReason,
  type FlushedAlert,
  flushTimeoutMs,
  type Group,
  type GroupRef,
  type Integration,
  isResolved,
  isUncertain,
  type LabelSet,
  notificationKey,
  type NotificationTarget,
  type SilenceTable,
  suppress,
  type Suppression,
  type TargetState,
  tickAfter,
  tickBefore,
  isFarAhead,
} from '@tandem/alertmanager';
import { Deadline, sleep } from '@tandem/runtime/time';

import type { Hearing } from '../members/hearing.ts';
import type { AlertsState, TimerChange } from '../state/alerts-state.ts';
import type { AlertsWriter } from '../state/alerts-writer.ts';
import { FlushSilences } from './flush-silences.ts';
import { type NotifyContext, notifyTarget } from './notify.ts';
import type { AlertsObserver, FlushObserver, TargetFlush, TargetOutcome } from './observer.ts';
import { type OwedResolutions, owedResolutions, surplusAlerts } from './owed-resolutions.ts';
import { routeLabelsOf, type Routing } from './routing.ts';
import { SendSlots } from './send-slots.ts';
import { isLeftUnfinished } from './unfinished.ts';

/** The dependencies of a dispatcher that stay the same across reloads. */
export interface DispatchContext extends Omit<
  NotifyContext,
  'read' | 'isSilenced' | 'matchSilences' | 'routeLabels' | 'slots' | 'stopping'
> {
  readonly state: AlertsState;
  readonly writer: Pick<AlertsWriter, 'flush'>;
  readonly silences: SilenceTable;
  readonly observer: AlertsObserver;
  readonly hearing: Pick<Hearing, 'mayHaveMissed' | 'needsReading' | 'needsHeartbeat' | 'awaitsPeer' | 'isOutOfTouch'>;
  /** Reads the alerts to their end if the log answers in time, and tells `hearing`. */
  readonly catchUp: () => Promise<void>;
  /** Returns the number of instances that get to send before this one, given whether its last attempt has failed. */
  readonly position: (hasFailed: boolean) => number;
  /** The wait per position (`--cluster.peer-timeout`). */
  readonly peerTimeoutMs: number;
  /** Reports whether this instance flushes a group. By default it flushes all of them. */
  readonly owns?: ((group: Group) => boolean) | undefined;
  /** No group is flushed before this log time. */
  readonly notBeforeMs?: number | undefined;
  /** How long after the start that is. */
  readonly startDelayMs?: number;
  /** Called when a group that cannot be flushed drops resolved alerts of which no receiver was told. */
  readonly onUntoldDropped?: (count: number) => void;
  /** Called when a flush throws, which indicates a bug. */
  readonly onError: (error: unknown, group: Group) => void;
}

type DispatchRouting = Pick<Routing, 'groups' | 'inhibitor' | 'times' | 'integrations' | 'renderRouteLabels'>;

interface FailingNotification {
  readonly receiver: string;
  readonly integration: string;
  readonly reason: FailureReason;
}

interface GroupTimer {
  readonly id: string;
  /** Interrupts the sleep, so that the next tick is computed again. */
  wake: AbortController;
  lastTickMs?: number | undefined;
  /** The last tick left to another owner, unless this instance has flushed the group since. */
  skippedTickMs?: number | undefined;
  flushingTickMs?: number | undefined;
  /** Whether this instance is to flush for the last tick now, whoever owns the group. */
  isDueAgain?: boolean;
  /** The fingerprints of the alerts that were in doubt during the last flush. */
  readonly doubted: Set<string>;
  /** The integrations that are still owed a notification after a failed attempt. */
  readonly failing: Map<Integration, FailingNotification>;
  done: Promise<void>;
}

/** A flush that waits for a peer's heartbeat looks for it this often. */
const HEARTBEAT_POLL_MS = 100;

/**
 * Groups the alerts under one configuration, runs a timer for each group, and flushes the group at every tick.
 * notify.ts takes each flush from there to an integration. A reload replaces the dispatcher.
 */
export class Dispatcher {
  readonly #routing: DispatchRouting;
  readonly #context: DispatchContext;
  readonly #handledUntilMs: number | undefined;
  readonly #timers = new Map<string, GroupTimer>();
  readonly #slots = new Map<Integration, SendSlots>();
  readonly #stopping = new AbortController();

  /** @param handledUntilMs the log time up to which an earlier dispatcher, if any, handled the ticks */
  constructor(routing: DispatchRouting, context: DispatchContext, handledUntilMs: number | undefined) {
    this.#routing = routing;
    this.#context = context;
    this.#handledUntilMs = handledUntilMs;
  }

  /** Sorts all known alerts into groups and starts their timers. The state adds later alerts to the same groups. */
  start(): void {
    const { groups, inhibitor } = this.#routing;
    const { state, clock } = this.#context;
    const nowMs = clock.now();
    const previous = state.groups;
    for (const [fingerprint, alert] of state.alerts.entries()) {
      inhibitor.put(fingerprint, alert);
      if (!isResolved(alert, nowMs)) {
        // At startup a group opens as of its first alert. After a reload, a new group opens now.
        groups.put(alert, previous === undefined ? alert.updatedAtMs : nowMs, fingerprint);
        continue;
      }
      // A resolved alert joins only the groups that still owe a notification for it.
      const wasIn = ({ id }: GroupRef): boolean => previous?.get(id)?.alerts.has(fingerprint) === true;
      groups.restore(alert, fingerprint, (group) => wasIn(group) || this.#mayShowFiring(group, alert));
    }
    state.setGrouping({ groups, inhibitor, mayShowFiring: (group, alert) => this.#mayShowFiring(group, alert) }, nowMs);
    for (const { id } of groups.values()) this.#startTimer(id);
  }

  /** Applies the changes that an update of the state returned. */
  updateTimers(changes: readonly TimerChange[]): void {
    for (const { kind, id } of changes) {
      if (kind === 'opened') this.#startTimer(id);
      else this.#timers.get(id)?.wake.abort();
    }
  }

  /** Reconsiders skipped ticks after a membership change, because this instance may own their groups now. */
  ownersChanged(): void {
    for (const timer of this.#timers.values()) {
      const group = this.#routing.groups.get(timer.id);
      if (timer.skippedTickMs !== undefined && group !== undefined && this.#owns(group)) timer.wake.abort();
    }
  }

  /** Repeats a flush that was in doubt about an alert which has turned out to fire, because a page may be owed. */
  reviewDoubts(): void {
    const { clock, state } = this.#context;
    const nowMs = clock.now();
    const fires = (fingerprint: string): boolean => (state.alerts.get(fingerprint)?.endsAtMs ?? 0) > nowMs;
    for (const timer of this.#timers.values()) if ([...timer.doubted].some(fires)) flushAgain(timer);
  }

  /** Lists the notifications that have failed here, and that no instance has delivered since. */
  failing(): readonly FailingNotification[] {
    return [...this.#timers.values()].flatMap(({ failing }) => [...failing.values()]);
  }

  /** Returns the expired entries of the notification log that open groups still need for their resolutions. */
  owedResolutions(nowMs: number): OwedResolutions {
    const targets = [...this.#routing.groups.values()].flatMap((group) =>
      this.#targetKeys(group).map((key) => ({ key, group, entry: this.#context.log.known(key).entry })),
    );
    return owedResolutions(targets, nowMs);
  }

  /** Stops all timers and flushes. Returns the log time up to which every tick was handled completely. */
  stop(): number {
    let untilMs = this.#context.clock.now();
    for (const { flushingTickMs, wake } of this.#timers.values()) {
      if (flushingTickMs !== undefined) untilMs = Math.min(untilMs, flushingTickMs - 1);
      wake.abort();
    }
    this.#stopping.abort();
    return untilMs;
  }

  /** Resolves when the last flush has ended after `stop`. */
  async stopped(): Promise<void> {
    await Promise.all([...this.#timers.values()].map(({ done }) => done));
  }

  #startTimer(id: string): void {
    if (this.#timers.has(id) || this.#stopping.signal.aborted) return;
    const timer: GroupTimer = {
      id,
      wake: new AbortController(),
      doubted: new Set(),
      failing: new Map(),
      done: Promise.resolve(),
    };
    this.#timers.set(id, timer);
    timer.done = this.#run(timer);
  }

  /** Sleeps from tick to tick for as long as the group exists. Flushes of one group never overlap. */
  async #run(timer: GroupTimer): Promise<void> {
    const { clock } = this.#context;
    for (;;) {
      const group = this.#routing.groups.get(timer.id);
      if (group === undefined) break;
      const tickMs = this.#nextTick(group, timer);
      const isDue = await sleep(Math.max(tickMs - clock.now(), this.#startsInMs()), timer.wake.signal, clock);
      if (this.#stopping.signal.aborted) break;
      if (isDue && !isFarAhead(tickMs, clock.now())) await this.#tick(timer, tickMs);
      else timer.wake = new AbortController();
    }
    // No await may separate this from the lookup, or a group that reopened in between would get no timer.
    this.#timers.delete(timer.id);
  }

  #startsInMs(): number {
    const { clock, notBeforeMs = -Infinity, startDelayMs = Infinity } = this.#context;
    const restMs = notBeforeMs - clock.now();
    return isFarAhead(restMs, startDelayMs) ? 0 : restMs;
  }

  /** If ticks were missed during a long flush or while no instance ran, the latest of them is due immediately. */
  #nextTick(group: Group, timer: GroupTimer): number {
    const nowMs = this.#context.clock.now();
    // Ticks that were handled while the clock was ahead do not count.
    if (isFarAhead(timer.lastTickMs ?? this.#handledUntilMs, nowMs)) {
      timer.lastTickMs = nowMs - group.schedule.groupIntervalMs;
      timer.skippedTickMs = undefined;
    }
    const { lastTickMs, skippedTickMs } = timer;
    if (timer.isDueAgain && lastTickMs !== undefined) return lastTickMs;
    if (skippedTickMs !== undefined && this.#owns(group)) return skippedTickMs;
    const latestMs = tickBefore(group.schedule, nowMs);
    if (latestMs !== undefined && latestMs > (lastTickMs ?? this.#handledUntilMs ?? -Infinity)) return latestMs;
    return tickAfter(group.schedule, lastTickMs ?? nowMs - 1);
  }

  async #tick(timer: GroupTimer, tickMs: number): Promise<void> {
    const group = this.#routing.groups.get(timer.id);
    if (group === undefined) return;
    timer.lastTickMs = Math.max(tickMs, timer.lastTickMs ?? tickMs);
    if (!timer.isDueAgain && !this.#owns(group)) {
      timer.skippedTickMs = tickMs;
      timer.failing.clear();
      void this.#standBy(timer, group);
      void this.#removeNotifiedByOwner(group);
      return;
    }
    timer.skippedTickMs = undefined;
    timer.isDueAgain = false;
    timer.doubted.clear();
    timer.flushingTickMs = tickMs;
    try {
      await this.#flush(timer, group, tickMs);
    } catch (error) {
      this.#context.onError(error, group);
    } finally {
      timer.flushingTickMs = undefined;
    }
  }

  /** Gives a group's owner one peer timeout to deliver what it claims. */
  async #standBy(timer: GroupTimer, group: Group): Promise<void> {
    const { log, clock, peerTimeoutMs } = this.#context;
    const watches = this.#targetKeys(group).map((key) => {
      const turn = new Deadline(peerTimeoutMs, timer.wake.signal, clock);
      return isLeftUnfinished(log, key, turn.signal).finally(() => turn.clear());
    });
    if ((await Promise.all(watches)).includes(true)) flushAgain(timer);
  }

  /** Flushes a group to all integrations of its receiver concurrently. */
  async #flush({ doubted, failing }: GroupTimer, group: Group, tickMs: number): Promise<void> {
    const { groups, inhibitor, times } = this.#routing;
    const { clock, observer, peerTimeoutMs, state, writer } = this.#context;
    const stopping = this.#stopping.signal;
    const dueMs = clock.now();
    while (this.#someExpiry(group, dueMs, 'needsHeartbeat') && (await sleep(HEARTBEAT_POLL_MS, stopping, clock)));
    if (this.#someExpiry(group, clock.now(), 'needsReading')) await this.#context.catchUp();
    const silences = new FlushSilences(this.#context.silences, group, stopping);
    if (silences.areMany) await silences.match();
    if (stopping.aborted) return;

    // Apply inhibition, time intervals and silences. Each integration does this again after its wait.
    const suppressors = { inhibitor, times, silences };
    // A tick that is made up for after a restart can lie before the muted hours in which it runs.
    const beganAtMs = Math.max(tickMs, clock.now());
    const suppressed = (alerts: readonly FlushedAlert[]): Suppression =>
      suppress(alerts, group.route.options, { tickMs: beganAtMs, nowMs: clock.now() }, suppressors);
    let handled = this.#alertsOf(group, doubted);
    const suppression = suppressed(handled);
    const integrations = this.#integrations(group);
    observer.suppressed(group, suppression, { tickMs, integrations: integrations.length });

    if (suppression.alerts.length > 0 && integrations.length > 0) {
      const isSilenced = (alert: FlushedAlert): boolean =>
        silences.silencedBy(alert.fingerprint, alert.labels, clock.now()).length > 0 ||
        (alert.isAcknowledged !== true && this.#isAcknowledged(alert));
      const routeLabels = (): LabelSet => routeLabelsOf(this.#routing, group, clock.now());
      const lastReads = new Map<Integration, readonly FlushedAlert[]>();
      const read = ({ integration }: TargetFlush): Suppression => {
        const alerts = this.#alertsOf(group, doubted);
        lastReads.set(integration, alerts);
        return suppressed(alerts);
      };
      const context = {
        ...this.#context,
        observer: notingFailures(observer, failing),
        stopping,
        read,
        isSilenced,
        matchSilences: () => silences.match(),
        routeLabels,
      };
      const outcomes = await Promise.all(
        integrations.map((integration) => {
          const target = toTarget(group, integration);
          const position = this.#context.position(failing.has(integration));
          const waitMs = position * peerTimeoutMs;
          const deadlineMs = clock.now() + flushTimeoutMs(group.schedule.groupIntervalMs, waitMs);
          const flush = { group, target, integration, tickMs, position, waitMs, deadlineMs };
          return notifyTarget(flush, { ...context, slots: this.#slotsOf(integration) });
        }),
      );
      for (const outcome of outcomes)
        if (outcome.kind === 'sent') state.keepTold(group.id, outcome.alerts, clock.now());
      // After a failure the resolved alerts stay in the group, and the next tick tries again.
      if (!outcomes.every(succeeded)) {
        this.#dropSurplus(group, handled);
        return;
      }
      handled = [...lastReads.values()].reduce(resolvedInBoth);
    }

    failing.clear();
    const isEmpty = groups.flushed(group.id, handled);
    if (isEmpty) {
      state.groupEnded(group.id);
      void writer.flush();
    }
  }

  /** Asks `hearing` about each alert of a group that had ended by a time. */
  #someExpiry({ alerts }: Group, byMs: number, question: 'needsHeartbeat' | 'needsReading'): boolean {
    const { hearing, state } = this.#context;
    for (const [fingerprint, alert] of alerts) {
      if (isResolved(alert, byMs) && hearing[question](alert, state.senders.of(fingerprint))) return true;
    }
    return false;
  }

  /** Returns a group's alerts as of now. One that has expired while its sender could not be heard is not resolved. */
  #alertsOf({ id }: Group, doubted: Set<string>): readonly FlushedAlert[] {
    const { clock, hearing, state } = this.#context;
    const alerts = this.#routing.groups.alertsAt(id, clock.now()).map((alert) => {
      const sender = state.senders.of(alert.fingerprint);
      const isInDoubt = alert.resolved && hearing.mayHaveMissed(alert, sender);
      if (isInDoubt) doubted.add(alert.fingerprint);
      state.senders.flushed(alert.fingerprint, isInDoubt && hearing.awaitsPeer(alert, sender));
      if (isInDoubt || this.#mayStillBeInhibited(alert)) return { ...alert, resolved: false, isInDoubt: true };
      const { beganAgainAtMs } = sender;
      return beganAgainAtMs === undefined ? alert : { ...alert, beganAgainAtMs };
    });
    return alerts.map((alert) => this.#withAcknowledgements(alert));
  }

  /** A recurrence of an acknowledged alert pages even if its end and its new start fall between two ticks. */
  #withAcknowledgements(alert: FlushedAlert): FlushedAlert {
    if (this.#isAcknowledged(alert)) return { ...alert, isAcknowledged: true };
    const endedAtMs = this.#context.silences.acknowledgements.earlierEndMs(alert.fingerprint, alert);
    return endedAtMs > (alert.beganAgainAtMs ?? 0) ? { ...alert, beganAgainAtMs: endedAtMs } : alert;
  }

  #isAcknowledged(alert: FlushedAlert): boolean {
    const { clock, silences } = this.#context;
    return !alert.resolved && silences.acknowledgements.of(alert.fingerprint, alert, clock.now()).length > 0;
  }

  /** An alert was inhibited when it was last heard of. That the copy of its source expires first is no news. */
  #mayStillBeInhibited({ fingerprint, labels, updatedAtMs }: FlushedAlert): boolean {
    if (!this.#isOutOfTouch(fingerprint)) return false;
    const source = this.#routing.inhibitor.inhibitedBy(labels, updatedAtMs)?.source;
    return source !== undefined && this.#isOutOfTouch(source);
  }

  #isOutOfTouch(fingerprint: string): boolean {
    const { hearing, state } = this.#context;
    const alert = state.alerts.get(fingerprint);
    return alert !== undefined && hearing.isOutOfTouch(alert, state.senders.of(fingerprint));
  }

  #slotsOf(integration: Integration): SendSlots {
    const slots = this.#slots.get(integration) ?? new SendSlots();
    this.#slots.set(integration, slots);
    return slots;
  }

  /** Bounds a group whose flushes keep failing. The group never becomes empty by this. */
  #dropSurplus(group: Group, alerts: readonly FlushedAlert[]): void {
    const entries = this.#targetKeys(group).map((key) => this.#context.log.known(key).entry);
    const surplus = surplusAlerts(alerts, entries);
    if (surplus.length === 0) return;
    this.#routing.groups.flushed(group.id, surplus);
    this.#context.onUntoldDropped?.(surplus.length);
  }

  /**
   * Removes the resolved alerts that another owner has already notified. It reads the notification log to the end,
   * because after an outage an instance may see an alert before it sees the notification that the alert fired.
   */
  async #removeNotifiedByOwner(group: Group): Promise<void> {
    const { clock, log } = this.#context;
    const nowMs = clock.now();
    if (![...group.alerts.values()].some((alert) => isResolved(alert, nowMs))) return;
    // A separate signal keeps the number of listeners on the stop signal small.
    const { signal } = new AbortController();
    const states = await Promise.all(this.#targetKeys(group).map((key) => log.readToEnd(key, signal)));
    for (const [fingerprint, alert] of group.alerts) {
      if (!isResolved(alert, nowMs)) continue;
      const hash = alertHash(alert.labels);
      if (states.every((state) => state !== undefined && !mayShowFiring(state, hash))) {
        this.#routing.groups.leave(group.id, fingerprint);
      }
    }
  }

  #mayShowFiring(group: GroupRef, { labels }: Alert): boolean {
    const hash = alertHash(labels);
    return this.#targetKeys(group).some((key) => mayShowFiring(this.#context.log.known(key), hash));
  }

  #owns(group: Group): boolean {
    return this.#context.owns?.(group) ?? true;
  }

  #integrations({ route }: GroupRef): readonly Integration[] {
    return this.#routing.integrations.get(route.options.receiver) ?? [];
  }

  #targetKeys(group: GroupRef): readonly string[] {
    return this.#integrations(group).map((integration) => notificationKey(toTarget(group, integration)));
  }
}

function toTarget({ group, route }: GroupRef, { type, index }: Integration): NotificationTarget {
  return { groupKey: group.key, receiver: route.options.receiver, integration: type, index };
}

function flushAgain(timer: GroupTimer): void {
  timer.isDueAgain = true;
  timer.wake.abort();
}

function notingFailures(observer: FlushObserver, failing: GroupTimer['failing']): FlushObserver {
  return {
    attempt: (flush, outcome, ...more) => {
      const { receiver, integration } = flush.target;
      if (outcome.outcome !== 'sent') failing.set(flush.integration, { receiver, integration, reason: outcome.reason });
      observer.attempt(flush, outcome, ...more);
    },
    ended: (flush, outcome, details) => {
      if (succeeded(outcome)) failing.delete(flush.integration);
      observer.ended(flush, outcome, details);
    },
  };
}

/** Reports whether the outcome allows resolved alerts to leave the group. */
function succeeded(outcome: TargetOutcome): boolean {
  return outcome.kind === 'sent' || outcome.kind === 'skipped' || outcome.kind === 'suppressed';
}

/** Integrations read a group at different times, and an alert may leave it only once all have seen it resolved. */
function resolvedInBoth(some: readonly FlushedAlert[], others: readonly FlushedAlert[]): readonly FlushedAlert[] {
  const updates = new Map(others.filter(({ resolved }) => resolved).map((one) => [one.fingerprint, one.updatedAtMs]));
  return some.filter(({ resolved, fingerprint, updatedAtMs }) => resolved && updates.get(fingerprint) === updatedAtMs);
}

/** Reports whether a target last saw the alert firing, or may have under a claim that was never completed. */
function mayShowFiring(state: TargetState, hash: string): boolean {
  return state.entry?.firing.has(hash) === true || isUncertain(state);
}
