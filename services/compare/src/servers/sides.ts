// Puts one question to all servers, and joins their answers by series.
import type { Relabeling } from '@tandem/prometheus/relabel';
import { labelsKey, labelValue, matchesAll } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { selectorText } from '@tandem/query-api';

import type { Naming } from './naming.ts';
import {
  allows,
  CLUSTER_LABELS,
  covering,
  FAMILY_LABELS,
  type Labels,
  listsOf,
  oneOf,
  only,
  type Selector,
  without,
} from './selectors.ts';
import { OverLimit, type Server } from './server.ts';

export interface Joined<Item> {
  /** The labels that the store should have. */
  readonly labels: Labels;
  /** The labels before the sender's relabeling. All selectors are about these. */
  readonly scraped: Labels;
  readonly isDropped: boolean;
  readonly references: Item[];
  /** `added` has the labels that no reference has in this family. */
  readonly stored: (Item & { readonly added: Labels })[];
}

interface Question<Item> {
  readonly ask: (server: Server, matchers: Selector) => Promise<readonly Item[]>;
  /** A count has only some labels of its series, so relabeling cannot be applied to it. */
  readonly isCount?: boolean;
}

interface Labelled {
  readonly labels: Labels;
}

/** A server that refuses this many questions that cannot be divided is asked nothing more. */
const MAX_REFUSALS = 3;

export class Sides {
  readonly references: readonly Server[];
  readonly store: Server;
  readonly naming: Naming;
  /** What was left out because a server refused it, with the server's words. */
  readonly refusals: string[] = [];
  readonly #relabeling: Relabeling | undefined;

  constructor(references: readonly Server[], store: Server, naming: Naming, relabeling: Relabeling | undefined) {
    this.references = references;
    this.store = store;
    this.naming = naming;
    this.#relabeling = relabeling;
  }

  /** Two references without external labels are taken for a pair that has none. */
  get hasOnlyStore(): boolean {
    return this.references.length === 1 && !this.references.some((server) => this.naming.isReplica(server));
  }

  /** The labels that tell this pair's series from those of others in the store. */
  get pairLabels(): readonly string[] {
    return [...new Set([...CLUSTER_LABELS, ...this.#externalNames])];
  }

  /** Each server gets one request at a time. What one of them refuses is asked again in pieces. */
  async *gather<Item extends Labelled>(
    selector: Selector,
    question: Question<Item>,
  ): AsyncGenerator<readonly Joined<Item>[]> {
    if (this.refusals.length >= MAX_REFUSALS) return;
    try {
      yield await this.#join(selector, question);
    } catch (error) {
      if (!(error instanceof OverLimit)) throw error;
      const pieces = await this.#piecesOf(selector);
      if (pieces.length === 0) this.refusals.push(`${selectorText(selector)} was not compared. ${error.message}`);
      if (this.refusals.length === MAX_REFUSALS) this.refusals.push('The rest was not asked for.');
      for (const piece of pieces) yield* this.gather(piece, question);
    }
  }

  /** Returns the values that a label has in the references. An index may list some that the range does not have. */
  async valuesOf(name: string, selector: Selector): Promise<readonly string[]> {
    const values = await this.#fromReferences(selector, (server, matchers) => server.labelValues(name, matchers));
    return [...new Set(values)].filter((value) => allows(selector, name, value)).sort();
  }

  get #externalNames(): readonly string[] {
    return this.references.flatMap((server) => this.naming.addedTo(server).map(({ name }) => name));
  }

  async #join<Item extends Labelled>(
    selector: Selector,
    { ask, isCount = false }: Question<Item>,
  ): Promise<readonly Joined<Item>[]> {
    const { naming, store } = this;
    const joined = new Map<string, Joined<Item>>();
    const external = selector.filter(({ name }) => this.#externalNames.includes(name));
    const answers = await this.#fromReferences(selector, async (server, matchers) => [
      { server, sender: await server.sender(), items: await ask(server, matchers) },
    ]);
    for (const { server, sender, items } of answers) {
      const isRelabelled = !isCount && this.#relabeling !== undefined && sender.entries.length > 0;
      for (const item of items) {
        const scraped = naming.labelsOf(server, item.labels);
        if (!matchesAll(external, scraped)) continue;
        const sent = isRelabelled ? this.#relabelled(scraped, sender.externalLabels) : scraped;
        const labels = sent ?? scraped;
        const create = (): Joined<Item> => ({
          labels,
          scraped,
          isDropped: sent === undefined,
          references: [],
          stored: [],
        });
        joined.getOrInsertComputed(labelsKey(labels), create).references.push(item);
      }
    }
    if (joined.size === 0) return [];

    const expected = [...joined.values()];
    let namesByFamily: ReadonlyMap<string, ReadonlySet<string>> | undefined;
    for (const item of await ask(store, naming.matchersFor(store, this.#forStore(selector, expected)))) {
      const labels = naming.labelsOf(store, item.labels);
      const same = joined.get(labelsKey(labels));
      if (same !== undefined) {
        same.stored.push({ ...item, added: [] });
        continue;
      }
      namesByFamily ??= labelNamesOf(expected);
      const known = namesByFamily.get(labelsKey(only(labels, FAMILY_LABELS)));
      const added = labels.filter(({ name }) => known?.has(name) === false);
      const rest = labels.filter((label) => !added.includes(label));
      const create = (): Joined<Item> => ({
        labels: rest,
        scraped: rest,
        isDropped: false,
        references: [],
        stored: [],
      });
      joined.getOrInsertComputed(labelsKey(rest), create).stored.push({ ...item, added });
    }
    return [...joined.values()];
  }

  /** Prometheus adds all external labels, the replica label too, before it applies `write_relabel_configs`. */
  #relabelled(scraped: Labels, externalLabels: Labels): Labels | undefined {
    const hidden = externalLabels.filter(({ name }) => labelValue(scraped, name) === '');
    const sent = this.#relabeling?.([...scraped, ...hidden]);
    return (
      sent &&
      this.naming.labelsOf(
        this.store,
        sent.filter(({ name, value }) => labelValue(hidden, name) !== value),
      )
    );
  }

  /** Follows the labels that relabeling has changed, and keeps out the store's other clusters. */
  #forStore(selector: Selector, expected: readonly Joined<unknown>[]): Selector {
    const changed = selector
      .map(({ name }) => name)
      .filter((name) =>
        expected.some(
          ({ labels, scraped }) => labels !== scraped && labelValue(labels, name) !== labelValue(scraped, name),
        ),
      );
    return [
      ...without(selector, changed),
      ...covering(
        expected.map(({ labels }) => labels),
        [...changed, ...this.pairLabels],
      ),
    ];
  }

  /** Divides a selector by the first label that has several values. There are no pieces if it has one series. */
  async #piecesOf(selector: Selector): Promise<readonly Selector[]> {
    const byLabels = async (names: readonly string[]): Promise<readonly Selector[] | undefined> => {
      for (const name of new Set(names)) {
        if (this.naming.isIgnored(name) || this.#externalNames.includes(name)) continue;
        if (selector.some((matcher) => matcher.name === name && matcher.type === '=')) continue;
        const values = await this.valuesOf(name, selector);
        if (values.length < 2) continue;
        const all = name !== METRIC_NAME && allows(selector, name, '') ? ['', ...values] : values;
        return listsOf(all, all.length / 2).map((list) => [...without(selector, [name]), oneOf(name, list)]);
      }
      return undefined;
    };
    return (
      (await byLabels(FAMILY_LABELS)) ??
      (await byLabels(await this.#fromReferences(selector, (server, matchers) => server.labelNames(matchers)))) ??
      []
    );
  }

  /** Waits for all references even if one fails, so that none gets a second request meanwhile. */
  async #fromReferences<Item>(selector: Selector, ask: Question<Item>['ask']): Promise<readonly Item[]> {
    const answers = this.references.map((server) => ask(server, this.naming.matchersFor(server, selector)));
    await Promise.allSettled(answers);
    return (await Promise.all(answers)).flat();
  }
}

function labelNamesOf(series: readonly Labelled[]): ReadonlyMap<string, ReadonlySet<string>> {
  const byFamily = new Map<string, Set<string>>();
  for (const { labels } of series) {
    const names = byFamily.getOrInsertComputed(labelsKey(only(labels, FAMILY_LABELS)), () => new Set());
    for (const { name } of labels) names.add(name);
  }
  return byFamily;
}
