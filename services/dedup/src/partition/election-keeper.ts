import type { LogRecord } from '@tandem/log';
import { QUEUES_APART_MS } from '@tandem/prometheus/series';
import {
  clusterIdOf,
  clusterKey,
  commandRecord,
  electionRecord,
  forgottenKey,
  forgottenRecord,
  isClockTick,
  isCommand,
  isSettings,
} from '@tandem/records';
import { crc32c } from '@tandem/runtime/crc32c';

import type { Departure } from '../senders/cluster-life.ts';
import { causeFields, clusterOutput, leaseOf, type WrittenCluster } from '../clusters/cluster-records.ts';
import type { ClusterSilence } from '../election/cluster-silences.ts';
import type { ClusterState } from '../election/cluster-state.ts';
import type { CommandResult, Decision, Election } from '../election/decide.ts';
import type { JudgedRecord } from '../election/election-table.ts';
import { setsClockBack } from '../log-time.ts';
import { OVERTAKEN_MS } from '../order/catch-up.ts';
import { writeReject } from '../output/rejects.ts';
import type { Transaction } from '../output/transaction.ts';
import type { ClusterName } from '../replica-record.ts';
import type { AgentKeeper } from '../senders/agent-keeper.ts';
import { SenderWatch } from '../senders/sender-watch.ts';
import type { ClaimContext, ClaimState } from './claim-state.ts';
import { isSweep, readCommand } from './operator-commands.ts';
import { applySettings, writeSettings } from './settings-sync.ts';

/** The cluster that changes, the offset of the record that causes it, and the transaction that stores it. */
export interface ClusterChange {
  readonly clusterId: string;
  readonly name: ClusterName;
  readonly offset: number;
  readonly transaction: Transaction;
}

/** A cluster is forgotten after a long silence, or at an operator's command. */
type Forgetting = 'expired' | 'retired';

/**
 * Carries the results of elections to the samples. An ordinary cluster's merge follows them directly, and a spread
 * cluster's shards get barriers. It hears of a cluster's change before the cluster is stored.
 */
export interface ElectionFollower {
  elected(change: ClusterChange, election: Election): void;
  vacated(change: ClusterChange, epoch: number): void;
  forgotten(change: ClusterChange, epoch: number, why: Forgetting): void;
  /** Says why nobody misses a pair, if it is gone. */
  departureOf?(name: ClusterName, state: ClusterState, isSilent: boolean): Departure | undefined;
  /** Runs when such a pair has been dismissed, or one with guests has been retired. */
  left?(change: ClusterChange): void;
  /** The clusters of this partition that have no election. */
  readonly agents?: Pick<AgentKeeper, 'size' | 'look' | 'retire' | 'dismiss' | 'silences'>;
  /** Runs once new settings apply and all clusters are stored under them. */
  configured?(record: LogRecord, transaction: Transaction): void;
  /** Runs once the clock has been set back to a record's time, before that record is processed. */
  restarted?(record: LogRecord, transaction: Transaction): void;
  /** Returns what the follower keeps in the cluster's record of `clusters`. */
  stateOf(clusterId: string): Pick<WrittenCluster, 'merge' | 'shards' | 'behindMs' | 'sites'>;
}

/**
 * Runs the elections of one partition of `samples` or `heartbeats`, and writes their results into transactions. The
 * rules are in `election/`. Call `begin` and `advance` first for every record.
 */
export class ElectionKeeper {
  readonly state: ClaimState;
  readonly #context: ClaimContext;
  readonly #follower: ElectionFollower;

  constructor(context: ClaimContext, state: ClaimState, follower: ElectionFollower) {
    this.state = state;
    this.#context = context;
    this.#follower = follower;
  }

  /** Whether there is any cluster whose silence would be news. */
  get hasClusters(): boolean {
    return this.state.names.size + (this.#follower.agents?.size ?? 0) > 0;
  }

  /**
   * Stores a new partition's initial settings with its first decisions. If the log's clock has been set back, it
   * follows and stores all clusters, so that no takeover finds the later times.
   */
  begin(record: LogRecord, transaction: Transaction): void {
    const { state } = this;
    const { observer, partition } = this.#context;
    const { activeSettings } = state;
    if (!state.settingsAreWritten)
      writeSettings(this.#context, activeSettings, activeSettings.newest, 'first', transaction);
    state.settingsAreWritten = true;
    if (!setsClockBack(record, state.elections.nowMs)) return;
    const byMs = state.elections.nowMs - record.timestampMs;
    state.elections.restart(record.timestampMs);
    state.watches.clear();
    this.#follower.restarted?.(record, transaction);
    for (const { clusterId } of state.elections.entries()) this.store(clusterId, record.offset - 1, transaction);
    transaction.afterCommit(() => observer.clockSetBack(partition, byMs));
  }

  /** Moves log time to a record's, which may make silent clusters vacant or forget them. */
  advance(record: LogRecord, transaction: Transaction): void {
    const { offset, timestampMs } = record;
    const { elections, names } = this.state;
    // Dedup appends ticks itself, so they do not show that a sender could have been heard.
    if (!isClockTick(record)) this.listen(Math.max(timestampMs, elections.nowMs), offset - 1, transaction);
    for (const { clusterId, epoch, replica } of elections.advance(timestampMs)) {
      const name = names.get(clusterId);
      if (name === undefined) continue;
      const change = { clusterId, name, offset, transaction };
      if (replica === undefined) this.#forget(change, epoch, 'expired');
      else this.#vacate(change, epoch, replica);
    }
  }

  /** Notes that nothing has come between an offset and a log time, and stores the clusters whose silence is news. */
  listen(nowMs: number, offset: number, transaction: Transaction): void {
    const { elections, silences, activeSettings, names } = this.state;
    if (!silences.advance(nowMs)) return;
    const { updateTimeoutMs, updateTimeoutJitterMs } = activeSettings.current.elections;
    for (const { clusterId, state } of elections.entries()) {
      const isNews = silences.look(clusterId, state, updateTimeoutMs + updateTimeoutJitterMs);
      const name = names.get(clusterId);
      const isSilent = isNews && silences.of(clusterId, state) !== undefined;
      const departure = name && state.own !== null ? this.#follower.departureOf?.(name, state, isSilent) : undefined;
      if (name !== undefined && departure !== undefined)
        this.#dismiss({ clusterId, name, offset, transaction }, departure);
      else if (isNews) this.store(clusterId, offset, transaction);
    }
    this.#follower.agents?.look(transaction);
  }

  /** Handles settings and operator commands. Returns false for any other record. */
  control(record: LogRecord, transaction: Transaction): boolean {
    if (isSettings(record.headers)) {
      if (applySettings(this.#context, this.state.activeSettings, record, transaction))
        this.#configure(record, transaction);
    } else if (isCommand(record.headers)) this.#command(record, transaction);
    else return false;
    return true;
  }

  /** Reserves a slot for a new cluster before it is judged. Returns a promise only if it has to write to the log. */
  reserve(judged: JudgedRecord): Promise<void> | undefined {
    return this.#context.slots.reserve(this.state.elections, judged, this.#context.signal);
  }

  /** Accepts or drops a replica's record, and watches its sender. Pass a decision that has an effect to `apply`. */
  judge(judged: JudgedRecord, { timestampMs, value }: LogRecord, receivedAtMs: number): Decision {
    const { elections, watches } = this.state;
    const decision = elections.judge(judged);
    // Replicas and clusters without a slot are not tracked, because their number is unbounded.
    const life = decision.state?.replicas.get(judged.replica);
    if (life?.isLapsed === false && (judged.isGuest !== true || decision.state?.own === null)) {
      const watch = watches.get(judged.clusterId) ?? new SenderWatch();
      watches.set(judged.clusterId, watch);
      watch.observe({ ...judged, timestampMs, receivedAtMs, checksum: value === null ? 0 : crc32c(value) });
    }
    return decision;
  }

  /** Writes an election or an announcement, with the cluster's state and its lease. */
  apply(change: ClusterChange, { state, effect }: Decision | CommandResult): void {
    if (effect === undefined || state?.kind !== 'elected') return;
    const { topics, partition, observer, instance } = this.#context;
    const { clusterId, name, offset, transaction } = change;
    this.state.names.set(clusterId, name);
    if (effect.kind === 'elect') {
      const { election } = effect;
      const { previous, detail = null } = election;
      const record = electionRecord.encode({
        ...name,
        ...election,
        detail,
        ...causeFields(previous, { partition, offset }),
      });
      transaction.write({ topic: topics.elections, partition, key: clusterKey(name.tenant, name.cluster), ...record });
      transaction.afterCommit(() => observer.elected(name, election));
      this.#follower.elected(change, election);
    }
    this.store(clusterId, offset, transaction);
    transaction.leases.set(clusterId, leaseOf(name, state, instance));
    transaction.afterCommit(() => observer.updateElected(name, state));
  }

  /** Stores a cluster's current state as of an offset. It ignores ids that are not elected here. */
  store(clusterId: string, offset: number, transaction: Transaction): void {
    const { topics, partition } = this.#context;
    const written = this.describe(clusterId);
    if (written !== undefined) transaction.writeCluster(clusterOutput(topics.clusters, written, { partition, offset }));
  }

  /** Lists the pairs and agents whose silence this partition judges. */
  *silences(): Iterable<ClusterSilence> {
    const { elections, silences, names } = this.state;
    for (const { clusterId, state } of elections.entries()) {
      const name = names.get(clusterId);
      if (name !== undefined && state.own !== null) yield { ...name, unheardMs: silences.of(clusterId, state) };
    }
    yield* this.#follower.agents?.silences() ?? [];
  }

  /** Returns all that is known of a cluster, if it is elected here. */
  describe(clusterId: string): WrittenCluster | undefined {
    const { elections, silences, names, watches } = this.state;
    const name = names.get(clusterId);
    const state = elections.get(clusterId);
    if (name === undefined || state === undefined) return undefined;
    const failoverTimeoutMs = elections.failoverTimeoutMs({ tenant: name.tenant, clusterId, state });
    const verdicts = watches.get(clusterId)?.reports() ?? [];
    const unheardMs = silences.of(clusterId, state);
    return { ...name, state, failoverTimeoutMs, verdicts, unheardMs, ...this.#follower.stateOf(clusterId) };
  }

  #writeDismissal(change: ClusterChange, result: CommandResult): void {
    this.#follower.left?.(change);
    if (result.state?.kind === 'vacant') this.store(change.clusterId, change.offset, change.transaction);
    else this.apply(change, result);
  }

  #dismiss(change: ClusterChange, reason: Departure): void {
    this.#writeDismissal(change, this.state.elections.dismissSenders(change.clusterId));
    change.transaction.afterCommit(() =>
      this.#context.logger.info({ ...change.name, reason }, 'a silent pair is not missed'),
    );
  }

  #vacate(change: ClusterChange, epoch: number, replica: string): void {
    const { clusterId, name, offset, transaction } = change;
    this.#follower.vacated(change, epoch);
    this.store(clusterId, offset, transaction);
    transaction.leases.set(clusterId, undefined);
    this.state.watches.delete(clusterId);
    transaction.afterCommit(() => this.#context.observer.vacated(name, replica));
  }

  #forget(change: ClusterChange, epoch: number, why: Forgetting): void {
    const { state } = this;
    const { topics, scope, partition, observer } = this.#context;
    const { clusterId, name, transaction } = change;
    this.#follower.forgotten(change, epoch, why);
    state.names.delete(clusterId);
    state.silences.forget(clusterId);
    const where = { topic: topics.clusters, partition };
    const forgotten = forgottenRecord.encode({ epoch: state.elections.forgottenEpoch });
    transaction.writeCluster({ ...where, key: clusterKey(name.tenant, name.cluster), value: null });
    transaction.writeCluster({ ...where, key: forgottenKey(scope), ...forgotten });
    transaction.afterCommit(() => observer.forgotten(name, epoch));
  }

  /** Applies new settings and stores all clusters, so that a takeover never replays older records under them. */
  #configure(record: LogRecord, transaction: Transaction): void {
    const { elections, activeSettings } = this.state;
    elections.configure(activeSettings.current.elections, activeSettings.current.overrides);
    for (const { clusterId } of elections.entries()) this.store(clusterId, record.offset, transaction);
    this.#follower.configured?.(record, transaction);
  }

  /** Applies an operator's command and writes its outcome. An unreadable record goes to `rejects`. */
  #command(record: LogRecord, transaction: Transaction): void {
    const { state } = this;
    const { partition, topics, observer } = this.#context;
    const received = readCommand(record);
    if (typeof received === 'string') {
      writeReject(this.#context, record, transaction, 'bad-command', received);
      return;
    }
    const { stored, command } = received;
    if (isSweep(stored)) return;
    const { tenant, cluster } = stored;
    const { offset } = record;
    const clusterId = clusterIdOf(tenant, cluster);
    const change = { clusterId, name: { tenant, cluster }, offset, transaction };
    const before = state.elections.get(clusterId);
    const heldMs = OVERTAKEN_MS + QUEUES_APART_MS;
    const result = state.elections.applyOperatorCommand({ tenant, clusterId }, command, heldMs);
    const { agents } = this.#follower;
    let ofAgent: CommandResult['outcome'] | undefined;
    if (command.kind === 'retire') ofAgent = agents?.retire(clusterId, heldMs, transaction);
    else if (command.kind === 'dismiss-agent') ofAgent = agents?.dismiss(clusterId, transaction);
    // A name may be that of a pair and of an agent, of which only one is silent.
    const outcome = result.outcome === 'retired' ? result.outcome : (ofAgent ?? result.outcome);
    // Such a name keeps its election, but no further record may come to tell the rules.
    if (result.outcome === 'retired' && result.state !== undefined) this.#writeDismissal(change, result);
    else this.apply(change, result);
    if (result.outcome === 'retired' && before !== undefined && result.state === undefined) {
      if (before.kind === 'elected') this.#vacate(change, before.epoch, before.replica);
      this.#forget(change, before.epoch, 'retired');
    }
    const epoch = result.state?.epoch ?? null;
    const note = commandRecord.encode({ ...stored, outcome, epoch, sourcePartition: partition, sourceOffset: offset });
    transaction.write({ topic: topics.commands, partition, key: clusterKey(tenant, cluster), ...note });
    transaction.afterCommit(() => observer.commandApplied(stored, outcome));
  }
}
