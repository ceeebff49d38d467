import { POD_LABEL, RESOURCE_LABEL, SITE_LABEL } from '@tandem/prometheus/series';
import { hasSiteInName, recognisesOperator, type TenantLabels } from '@tandem/remote-write';

import type { OtlpConfig } from '../config.ts';
import type { KeyValue, ScopeMetrics } from './messages.ts';
import { labelName } from './names.ts';
import { type Label, label } from './series-writer.ts';
import { excerptOf, type Fault, type Texts } from './texts.ts';

/** Of labels with the same name, the highest rank wins. */
export const RANK = { external: -1, promoted: 0, attribute: 1, fixed: 2, invalid: 4 } as const;

const SERVICE = { name: 'service.name', namespace: 'service.namespace', instance: 'service.instance.id' };
const IDENTIFYING: ReadonlySet<string> = new Set(Object.values(SERVICE));

/** The names of the labels that say whose a point is. */
export interface PairLabels {
  readonly clusters: readonly string[];
  readonly replicas: readonly string[];
}

/** @param hasPod whether the point or resource has `prometheus_replica` */
export function pairLabelsOf(names: TenantLabels, hasPod: boolean): PairLabels {
  const { clusterLabel, replicaLabel, extraReplicaLabels = [] } = names;
  const isRecognised = hasPod && recognisesOperator(names);
  return {
    clusters: isRecognised || hasSiteInName(names) ? [SITE_LABEL, RESOURCE_LABEL] : [clusterLabel],
    replicas: [replicaLabel, ...extraReplicaLabels, ...(isRecognised ? [POD_LABEL] : [])],
  };
}

/** Turns the attributes of one request into labels. An invalid attribute becomes a label with a `fault`. */
export class Labeler {
  readonly #config: OtlpConfig;
  readonly #ha: TenantLabels;
  readonly #texts: Texts;
  readonly #external: readonly Label[];
  readonly #names = new Map<string, string>();
  readonly #labels = new Map<KeyValue, Label>();

  /** @param cluster the one in the URL. OTLP has no external labels, so without it two clusters would send equal series. */
  constructor(config: OtlpConfig, ha: TenantLabels, cluster: string | undefined, texts: Texts) {
    this.#texts = texts;
    this.#external = cluster === undefined ? [] : [label(ha.clusterLabel, cluster, RANK.external)];
    this.#config = config;
    this.#ha = ha;
  }

  /** Returns the labels of a point, sorted by name. Empty values are left out. */
  ofPoint(attributes: readonly KeyValue[], inherited: readonly Label[]): Label[] {
    const labels = inherited.slice();
    for (const attribute of attributes) {
      let own = this.#labels.get(attribute);
      if (own === undefined) {
        own = this.#labelOf(attribute, '', RANK.attribute);
        this.#labels.set(attribute, own);
      }
      labels.push(own);
    }
    return resolve(labels);
  }

  /** Returns the labels that a resource gives to its points. The cluster and the replica are always among them. */
  ofResource(attributes: readonly KeyValue[]): readonly Label[] {
    const {
      promote_all_resource_attributes: all,
      promote_resource_attributes,
      ignore_resource_attributes,
    } = this.#config;
    const { clusters, replicas } = pairLabelsOf(
      this.#ha,
      attributes.some(({ key }) => this.#nameOf(key) === POD_LABEL),
    );
    const ofPair = [...clusters, ...replicas];
    const promoted = attributes.filter(
      ({ key }) =>
        ofPair.includes(this.#nameOf(key)) ||
        (all ? !ignore_resource_attributes.includes(key) : promote_resource_attributes.includes(key)),
    );
    return [...this.#external, ...this.#lastOfEachName(promoted, '', RANK.promoted), ...this.#identityOf(attributes)];
  }

  ofScope({ scope, schemaUrl }: ScopeMetrics): readonly Label[] {
    if (!this.#config.promote_scope_metadata || scope === null || scope.name === '') return [];
    const fields = Object.entries({ name: scope.name, version: scope.version, schema_url: schemaUrl });
    return [
      ...this.#lastOfEachName(scope.attributes, 'otel_scope_', RANK.fixed),
      ...fields.map(([name, value]) =>
        this.#texts.fits(value)
          ? label(`otel_scope_${name}`, value, RANK.fixed + 1)
          : this.#tooLong(`the ${name} of its scope`),
      ),
    ];
  }

  /** Returns the labels of a resource's `target_info` without its name, or nothing if it has none. */
  ofTarget(attributes: readonly KeyValue[]): readonly Label[] | undefined {
    const others = attributes.filter(({ key }) => !IDENTIFYING.has(key));
    if (others.length === 0) return undefined;
    const kept = this.#config.keep_identifying_resource_attributes ? attributes : others;
    const labels = this.ofPoint(kept, [...this.#external, ...this.#identityOf(attributes)]);
    return labels.some(({ name }) => name === 'job' || name === 'instance') ? labels : undefined;
  }

  #isOfPair(name: string): boolean {
    const { clusterLabel, replicaLabel, extraReplicaLabels } = this.#ha;
    return name === clusterLabel || name === replicaLabel || extraReplicaLabels?.includes(name) === true;
  }

  #lastOfEachName(attributes: readonly KeyValue[], prefix: string, rank: number): readonly Label[] {
    const labels = attributes.map((attribute) => this.#labelOf(attribute, prefix, rank));
    const faulty = labels.find(({ fault }) => fault !== undefined);
    if (faulty !== undefined) return [faulty];
    return [...new Map(labels.map((each) => [each.name, each])).values()].filter(({ value }) => value !== '');
  }

  #labelOf({ key, value }: KeyValue, prefix: string, rank: number): Label {
    if (!this.#texts.fits(key)) {
      return invalid(this.#texts.tooLong('label-name-too-long', `the name of its attribute ${excerptOf(key)}`));
    }
    const text = this.#texts.of(value);
    if (text === undefined) return this.#tooLong(`the value of its attribute ${excerptOf(key)}`);
    const name = this.#nameOf(prefix + key);
    return name === '' && text !== '' ? NAMELESS : label(name, text, rank, key);
  }

  #tooLong(field: string): Label {
    return invalid(this.#texts.tooLong('label-value-too-long', field));
  }

  #identityOf(attributes: readonly KeyValue[]): readonly Label[] {
    const [name, namespace, instance] = Object.values(SERVICE).map((wanted) => {
      const found = attributes.find(({ key }) => key === wanted);
      return found && this.#labelOf(found, '', RANK.fixed);
    });
    const faulty = [name, name && namespace, instance].find((each) => each?.fault !== undefined);
    if (faulty !== undefined) return [faulty];
    const job = name === undefined || namespace === undefined ? name?.value : `${namespace.value}/${name.value}`;
    return [label('instance', instance?.value ?? '', RANK.fixed), label('job', job ?? '', RANK.fixed)].filter(
      ({ value }) => value !== '',
    );
  }

  #nameOf(key: string): string {
    if (!this.#texts.fits(key)) return '';
    let name = this.#names.get(key);
    if (name === undefined) {
      this.#texts.rewrite('the name of an attribute', key.length);
      this.#names.set(key, (name = this.#isOfPair(key) ? key : labelName(key, this.#config)));
    }
    return name;
  }
}

function invalid(fault: Fault): Label {
  return { ...label('', fault.reason, RANK.invalid), fault };
}

const NAMELESS = invalid({ reason: 'empty-label-name', text: 'an attribute has no usable name' });

function isBefore(a: Label, b: Label): boolean {
  if (a.name !== b.name) return a.name < b.name;
  return a.rank === b.rank ? a.key < b.key : a.rank < b.rank;
}

/** Up to this length, sorting by insertion is several times faster than the built-in sort. */
const SHORT = 32;

/** Sorts labels in place and leaves one of each name. The values of attributes that share a name are joined. */
export function resolve(labels: Label[]): Label[] {
  if (labels.length > SHORT) labels.sort((a, b) => (isBefore(a, b) ? -1 : 1));
  let isPlain = true;
  let next = 0;
  for (const moved of labels) {
    let at = next++;
    for (; at > 0; at--) {
      const before = labels[at - 1] ?? moved;
      if (before.name === moved.name) isPlain = false;
      if (!isBefore(moved, before)) break;
      labels[at] = before;
    }
    labels[at] = moved;
    if (moved.value === '') isPlain = false;
  }
  if (isPlain) return labels;
  const winners = new Map<string, Label>();
  for (const next of labels) {
    const last = winners.get(next.name);
    if (next.rank === RANK.attribute && last?.rank === RANK.attribute) {
      winners.set(next.name, label(next.name, `${last.value};${next.value}`, RANK.attribute));
    } else if (next.value !== '') winners.set(next.name, next);
    else if (next.rank !== RANK.attribute) winners.delete(next.name);
  }
  return [...winners.values()];
}
