import { join } from 'node:path';

import { settleAll } from './cleanup.ts';
import { Instance, type InstanceOptions, type Service, SERVICES } from './instance.ts';

/** The number of processes per service. The default is none. */
export type FleetSize = Readonly<Partial<Record<Service, number>>>;

type Common = Pick<InstanceOptions, 'config' | 'dir' | 'runWith'>;

/** All Tandem processes of one run. */
export class Fleet {
  readonly #instances: Instance[] = [];
  #launched = 0;
  #isOver = false;
  readonly #common: Common;
  readonly #outputDir: string;

  private constructor(common: Common, outputDir: string) {
    this.#common = common;
    this.#outputDir = outputDir;
  }

  static async launch(common: Common, outputDir: string, size: FleetSize): Promise<Fleet> {
    const fleet = new Fleet(common, outputDir);
    const services = SERVICES.flatMap((service) => Array.from({ length: size[service] ?? 0 }, () => service));
    const launched = await Promise.allSettled(services.map((service) => fleet.#launch(service)));
    for (const outcome of launched) if (outcome.status === 'fulfilled') fleet.#instances.push(outcome.value);
    const failed = launched.find((outcome) => outcome.status === 'rejected');
    if (failed !== undefined) {
      await fleet.stop();
      throw failed.reason;
    }
    return fleet;
  }

  of(service: Service): readonly Instance[] {
    return this.#instances.filter((instance) => instance.service === service);
  }

  first(service: Service): Instance {
    const [first] = this.of(service);
    if (first === undefined) throw new Error(`cannot find a process of ${service}`);
    return first;
  }

  async add(service: Service): Promise<Instance> {
    if (this.#isOver) throw new Error(`cannot start one more ${service}: the run is over`);
    const instance = await this.#launch(service);
    this.#instances.push(instance);
    await this.#endIfOver(instance);
    return instance;
  }

  /** The run may have ended while the instance was starting. */
  async #endIfOver(instance: Instance): Promise<void> {
    if (this.#isOver) await instance.end();
  }

  get failures(): readonly string[] {
    return this.#instances.flatMap(({ failures }) => failures);
  }

  /** Starts the instances that are down and waits until all are ready. */
  async startAll(): Promise<void> {
    for (const instance of this.#instances) instance.start();
    await Promise.all(this.#instances.map((instance) => instance.ready()));
  }

  async killAll(): Promise<void> {
    await Promise.all(this.#instances.map((instance) => instance.kill()));
  }

  /** Stops all instances for good. */
  async stop(): Promise<void> {
    this.#isOver = true;
    await settleAll(this.#instances.map((instance) => instance.end()));
  }

  #launch(service: Service): Promise<Instance> {
    const name = `${service}-${this.#launched++}`;
    return Instance.launch({ ...this.#common, service, name, outputFile: join(this.#outputDir, `${name}.log`) });
  }
}
