// One series has other labels on each server. This gives it the same ones everywhere.
import type { Label, Matcher } from '@tandem/prometheus/series';
import { labelValue, sortedLabels } from '@tandem/promql';

import { labelsOnlyIn, oneSided, type OneSidedLabel } from './one-sided-labels.ts';
import { CLUSTER_LABELS, type Selector } from './selectors.ts';
import type { Server } from './server.ts';

const REPLICA_LABELS = ['__replica__', 'prometheus_replica'];

export interface GivenLabels {
  readonly match: readonly Selector[];
  readonly ignoredLabels: readonly string[];
  readonly externalLabels: readonly Label[];
}

export class Naming {
  readonly oneSided: readonly OneSidedLabel[];
  readonly #ignored: ReadonlySet<string>;
  readonly #added: ReadonlyMap<Server, readonly Label[]>;
  /** For each store, the replicas' external labels to remove. Values count, because an exporter may use such a name. */
  readonly #found: ReadonlyMap<Server, readonly Label[]>;

  static async discover(references: readonly Server[], store: Server, given: GivenLabels): Promise<Naming> {
    const inStore = new Set(await store.labelNames([]));
    const external = await Promise.all(references.map(async (server) => (await server.sender()).externalLabels));
    const all = external.flat();
    const isReplica = ({ name, value }: Label): boolean =>
      name === 'replica' ||
      (!CLUSTER_LABELS.includes(name) && all.some((other) => other.name === name && other.value !== value));
    const isKept = (label: Label): boolean => !isReplica(label) && labelValue(given.externalLabels, label.name) === '';
    const added = new Map(
      references.map((server, at) => [server, [...given.externalLabels, ...(external[at] ?? []).filter(isKept)]]),
    );
    // The checked server may be a replica too.
    added.set(
      store,
      (await store.sender()).externalLabels.filter((own) => isKept(own) && labelValue(all, own.name) === own.value),
    );
    const stores = [...references.filter((_, at) => external[at]?.length === 0), store];
    const found = new Map(stores.map((server) => [server, all.filter(isReplica)]));
    const named = [...REPLICA_LABELS, ...given.ignoredLabels];
    const lacking = new Map<string, OneSidedLabel>();
    for (const { name } of added.get(store) ?? []) inStore.add(name);
    for (const { name } of all.filter((label) => isKept(label) && inStore.size > 0 && !inStore.has(label.name)))
      lacking.set(name, oneSided(name, all.filter((other) => other.name === name).length > 1));
    const scope = (given.match[0] ?? []).filter(({ name }) => CLUSTER_LABELS.includes(name));
    for (const reference of stores.slice(0, -1)) {
      for (const name of await labelsOnlyIn(reference, store, scope)) lacking.set(name, oneSided(name, false));
    }
    return new Naming(
      named,
      [...lacking.values()].filter(({ name }) => !named.includes(name)),
      added,
      found,
    );
  }

  constructor(
    ignored: readonly string[],
    lacking: readonly OneSidedLabel[],
    added: ReadonlyMap<Server, readonly Label[]>,
    found: ReadonlyMap<Server, readonly Label[]>,
  ) {
    this.oneSided = lacking;
    this.#ignored = new Set([
      ...ignored,
      ...lacking.filter(({ meaning }) => meaning !== 'lost').map(({ name }) => name),
    ]);
    this.#added = added;
    this.#found = found;
  }

  /** Returns whether a server is a reference with external labels of its own. */
  isReplica(server: Server): boolean {
    return !this.#found.has(server);
  }

  isIgnored(name: string): boolean {
    return this.#ignored.has(name);
  }

  /** Returns false for a series of another pair. */
  mayHave(server: Server, labels: readonly Label[]): boolean {
    return this.addedTo(server).every(({ name, value }) => labelValue(labels, name) === value);
  }

  addedTo(server: Server): readonly Label[] {
    return (this.#added.get(server) ?? []).filter(({ name }) => !this.#ignored.has(name));
  }

  /** As in remote write, a series' own label wins over an external one. */
  labelsOf(server: Server, own: readonly Label[]): readonly Label[] {
    const found = this.#found.get(server) ?? [];
    const kept = own.filter(
      ({ name, value }) =>
        !this.#ignored.has(name) && !found.some((label) => label.name === name && label.value === value),
    );
    return sortedLabels([...kept, ...this.addedTo(server).filter(({ name }) => labelValue(own, name) === '')]);
  }

  withoutIgnored(matchers: readonly Matcher[]): readonly Matcher[] {
    return matchers.filter(({ name }) => !this.#ignored.has(name));
  }

  /** Leaves out what a server cannot match. It may then return more series, so the caller filters them. */
  matchersFor(server: Server, matchers: readonly Matcher[]): readonly Matcher[] {
    const added = this.addedTo(server);
    return matchers.filter(({ name, matches }) => !added.some((label) => label.name === name && matches(label.value)));
  }
}
