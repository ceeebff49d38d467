// The oldest builds write no reports, so on Kafka only the consumer groups show them.
import { isUnusable } from '@tandem/admin/status/instances-topic';
import type { KafkaLog } from '@tandem/log/kafka';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { openKafka } from '../../setup/log/drivers.ts';

/** Finds the members of the groups that read samples which cannot read compact ones. It connects at its first use. */
export class OlderReaders {
  readonly #config: () => TandemConfig;
  /** On the services' connection, a missing ACL would make the process unready. */
  #log: Promise<KafkaLog> | undefined;

  constructor(config: () => TandemConfig) {
    this.#config = config;
  }

  /**
   * Describes each such member, or returns `undefined` if a rebalance or an outage hides them for now. A group that this
   * user may not describe is passed over. No older build can open the embedded log.
   */
  async find(): Promise<readonly string[] | undefined> {
    const config = this.#config();
    if (config.stream.driver !== 'kafka') return [];
    const services = ['dedup', 'rollup', ...config.forward.targets.map(({ name }) => `forward.${name}`)];
    try {
      const log = await (this.#log ??= openKafka(config, NO_LOGGER));
      const found = await Promise.all(
        services.map(async (service) => {
          const hosts = await log.olderMembers(config.stream.kafka.topic_prefix + service).catch((error: unknown) => {
            if (isUnusable(error)) return [];
            throw error;
          });
          return hosts?.map((host) => `${service} on ${host}`);
        }),
      );
      return found.every((members) => members !== undefined) ? found.flat() : undefined;
    } catch {
      this.disconnect();
      return undefined;
    }
  }

  /** Closes the connection in the background, because that can take long during an outage. */
  disconnect(): void {
    this.#log?.then((log) => log.close()).catch(() => undefined);
    this.#log = undefined;
  }
}
