// Says who still needs which records. The embedded log and the trimming of Kafka's topics remove the others.
import {
  aggregatorGroup,
  decodeRegistry,
  idOfTarget,
  registryPlace,
  targetGroup,
} from '@tandem/admin/log/target-registry';
import { electorGroup } from '@tandem/dedup';
import { TOPICS } from '@tandem/log';
import type { Need, Needs } from '@tandem/log/embedded';
import { forwardsRollups, hasRollups, hasRules } from '@tandem/rollup/setup';
import { isAlerting } from '@tandem/rule-sources/config';

import type { TandemConfig } from '../config/schema.ts';
import { dedupSettings } from '../config/service-settings.ts';
import { whenFull } from '../config/when-full.ts';
import { HISTORY_MS } from './space.ts';

/** What a process knows about the readers of the log. A reload changes it. */
export interface Readers {
  readonly services: readonly string[];
  /** The configuration that the process started with, and the one in force. */
  readonly initial: TandemConfig;
  current: () => TandemConfig;
  /** How far back the rules read the log after a restart. Only a process that runs rollup knows. */
  rulesLookbackMs?: (() => number) | undefined;
  layoutVersion: number;
}

/** The ledger's open minute is in `tallies`, and rollup allows a minute for clocks that differ. */
const MARGIN_MS = 2 * 60_000;
/** A topic of rejects or history is kept whatever happens, as long as it takes no more of the log than this. */
const MAX_HISTORY_SHARE = 1 / 4;

/**
 * A consumer holds its records if the configuration has it, whether or not it runs, and also while it runs without
 * being configured here, as a replay does. A lane needs nothing more, because its target commits the oldest position.
 */
export function needsOf(readers: Readers): Needs {
  const { services, initial } = readers;
  const prefix = initial.stream.kafka.topic_prefix;
  const dedup = dedupSettings(initial);
  return (topic, known, share, progressOf) => {
    const [, name = topic, version = '0'] = /^(.*)\.v(\d+)$/u.exec(topic) ?? [];
    const config = readers.current();
    const replayMs = config.dedup.replay_window;
    const running = known.filter(({ hasMembers }) => hasMembers).map(({ group }) => group);
    // Only forward's process can tell a removed consumer from one that its own configuration merely leaves out.
    const others = services.includes('forward')
      ? running
      : known.filter(({ group, hasMembers }) => hasMembers || !isReplay(group)).map(({ group }) => group);
    const registry = decodeRegistry(progressOf?.(registryPlace(prefix)));
    const shownAs = new Map(
      config.forward.targets.map((target) => [
        targetGroup(prefix, idOfTarget(registry, target.name)),
        targetGroup(prefix, target.name),
      ]),
    );
    const targets = [...shownAs.keys()];
    const rollup = (group: string): string[] => (hasRollups(config) ? [prefix + group] : []);
    const rulesMs = readers.rulesLookbackMs?.() ?? (hasRollups(config) ? config.rollup.max_window + MARGIN_MS : 0);
    const stores = new Set([...targets, ...running.filter(isStore)]);
    const isShared = stores.size > 1 || running.includes(`${prefix}rollup`);
    const policy = whenFull({ ...config, storage: initial.storage }, isShared);
    // A replay only repeats what was delivered, so it yields even to the only store.
    const yields = (group: string): boolean =>
      isReplay(group) ? policy !== 'refuse' : isStore(group) && policy === 'drop-oldest';
    // A layout ends only after its consumers have caught up, and they never commit to its topics again.
    const held = (groups: readonly string[], keepMs: number): Need => ({
      groups: Number(version) < readers.layoutVersion ? [] : [...new Set(groups)],
      yielding: [...new Set(groups)].filter(yields),
      keepsExpired: policy === 'keep-all',
      keepMs,
      shownAs,
    });
    const id = name.startsWith(prefix) ? name.slice(prefix.length) : '';
    switch (id) {
      case 'samples':
        return held([dedup.group], HISTORY_MS + MARGIN_MS);
      case 'heartbeats':
        return held([electorGroup(dedup)], MARGIN_MS);
      case 'deduped': {
        const groups = [...targets, ...rollup('rollup'), ...others];
        // Forward may be yet to start, with targets that this process has never heard of.
        if (groups.length === 0 && !services.includes('forward')) groups.push(`${prefix}forward`);
        const lookbackMs = Math.max(HISTORY_MS, config.rollup.federate.lookback) + MARGIN_MS;
        return held(groups, Math.max(lookbackMs, replayMs, rulesMs));
      }
      case 'partials':
        return held([...rollup('rollup-merge'), ...others], 0);
      case 'rollups': {
        const { federate, alerting } = config.rollup;
        const holdMs = isAlerting(config) ? alerting.silent_cluster.hold : 0;
        const keepMs = Math.max(rulesMs, Math.max(federate.lookback, holdMs) + MARGIN_MS);
        // The notifier's offsets stay before the last snapshot of every group, which is also the state of its alerts.
        const notifier = isAlerting(config) ? rollup('rollup-notifier') : [];
        const rest = others.filter((group) => group !== `${prefix}rollup-notifier` || running.includes(group));
        // Forward chooses its topics at its start. A target that ran with earlier rules no longer reads this one.
        if (!forwardsRollups(initial) && !hasRules(config))
          return held([...notifier, ...(services.includes('forward') ? [] : rest)], keepMs);
        // Without its checkpoints, rollup would skip the evaluations that have waited for room.
        return { ...held([...targets, ...notifier, ...rest], keepMs), keepsLast: true };
      }
      case 'aggregates': {
        // An aggregator's offset stays before its last snapshot.
        const ids = config.forward.targets.flatMap(({ name: target, aggregate }) =>
          aggregate.length > 0 ? idOfTarget(registry, target) : [],
        );
        // That of a target which has lost its entries no longer moves.
        const rest = others.filter((group) => !group.startsWith(aggregatorGroup(prefix, '')));
        return held([...ids.flatMap((own) => [targetGroup(prefix, own), aggregatorGroup(prefix, own)]), ...rest], 0);
      }
      case 'tallies':
        // While dedup is stopped this topic does not grow, and its last minute is needed however old it gets.
        return services.includes('dedup') ? held([], MARGIN_MS) : undefined;
      case 'rejects':
      case 'ledger':
      case 'notifications':
      case 'commands':
        // These are kept for weeks, and would otherwise stop all writes for as long. Their loss is reported.
        return share > MAX_HISTORY_SHARE ? held([], TOPICS[id].retentionMs ?? 0) : undefined;
      default:
        return undefined;
    }
  };

  function isStore(group: string): boolean {
    return group.startsWith(targetGroup(prefix, ''));
  }

  function isReplay(group: string): boolean {
    return group.startsWith(`${prefix}forward-replay.`);
  }
}
