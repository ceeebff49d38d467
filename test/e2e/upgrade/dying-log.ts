import type { Claim, Log, OutgoingRecord } from '@tandem/log';

export class Killed extends Error {}

export interface GroupPartition {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
}

/** Notes where a log is written to, and lets every write fail after a number of them, as if its process had died. */
export class Writes {
  readonly topics = new Set<string>();
  readonly commits = new Map<string, GroupPartition>();
  count = 0;

  /** Returns a view of the log that takes this many further writes. */
  watch(log: Log, allowed = Infinity): Log {
    const last = this.count + allowed;
    const write = async <T>(records: readonly OutgoingRecord[], work: () => Promise<T>): Promise<T> => {
      if (this.count >= last) throw new Killed();
      this.count++;
      for (const { topic } of records) this.topics.add(topic);
      return work();
    };
    const watchClaim = (group: string, claim: Claim): Claim => {
      const { topic, partition } = claim;
      const commit: Claim['commit'] = (next, outputs = [], progress) => {
        this.commits.set(`${group} ${topic} ${partition}`, { group, topic, partition });
        return write(outputs, () => claim.commit(next, outputs, progress));
      };
      return replacing(claim, { commit });
    };
    return replacing(log, {
      append: (records) => write(records, () => log.append(records)),
      createTopics: (topics) => write([], () => log.createTopics(topics)),
      join: (request) =>
        log.join({ ...request, onClaim: (claim) => request.onClaim(watchClaim(request.group, claim)) }),
    });
  }
}

function replacing<T extends object>(target: T, methods: Partial<T>): T {
  return new Proxy(target, {
    get(_, name) {
      const value: unknown = Reflect.get(methods, name) ?? Reflect.get(target, name);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
}
