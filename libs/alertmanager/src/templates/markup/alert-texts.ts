import { type CallContext, GoString, STRING, type Value } from '@tandem/go/template';

import { dataValue } from '../data-value.ts';
import type { TemplateAlert, TemplateData } from '../data.ts';
import { type LabelNames, LabelSearch } from './label-search.ts';
import { type Dialect, mark } from './marks.ts';

type Labelled = Pick<TemplateAlert, 'labels' | 'annotations'>;

/** An annotation with the same text as a label, which only its class tells from that label. */
export class TwinAnnotation extends GoString {}

/** A label decided whether the markup in an annotation works, and nothing shows who wrote that markup. */
export interface Doubt {
  readonly label: string;
  readonly outcome: 'kept' | 'defused';
}

export interface MarkedAnnotation {
  readonly marked: string;
  readonly doubts: readonly Doubt[];
}

/** The labels of one or more alerts, by what is assumed about them. */
interface Origins {
  /** The rule may have inserted these into its annotations. */
  readonly inserted: LabelNames;
  /** These are assumed to be written by the rule's author. */
  readonly twins: LabelNames;
}

/** Knows which strings come from a notification's alerts, and which parts of them. */
export class AlertTexts {
  static readonly #latest = new WeakMap<TemplateData, AlertTexts>();
  /** The data as a template sees it. */
  readonly value: Value;
  readonly #dialect: Dialect;
  readonly #authored: readonly string[] | undefined;
  readonly #search: LabelSearch;
  readonly #data = new Set<string>();
  /** Annotations and route labels: written by authors, but possibly with these alerts' labels expanded into them. */
  readonly #expanded = new Map<string, Labelled[]>();
  readonly #origins = new Map<Labelled, Origins>();
  readonly #marked = new Map<string, MarkedAnnotation>();

  /** The fields of one notification share the work. */
  static of(data: TemplateData, dialect: Dialect, authored: readonly string[] | undefined): AlertTexts {
    const latest = this.#latest.get(data);
    const isReusable = latest && latest.#dialect === dialect && latest.#authored === authored;
    const texts = isReusable ? latest : new AlertTexts(data, dialect, authored);
    this.#latest.set(data, texts);
    return texts;
  }

  /** `authored` names the labels that rule authors write. Without it, a label that repeats an annotation is one. */
  constructor(data: TemplateData, dialect: Dialect, authored: readonly string[] | undefined) {
    this.#dialect = dialect;
    this.#authored = authored;
    this.#search = new LabelSearch(dialect);
    const addData = (texts: readonly string[]): void => {
      for (const text of texts) if (this.#isSpecial(text)) this.#data.add(text);
    };
    const addSource = (text: string, source: Labelled): void => {
      const sources = this.#expanded.get(text) ?? [];
      sources.push(source);
      this.#expanded.set(text, sources);
    };
    addData([data.receiver, data.externalUrl, ...[...data.groupLabels].flat()]);
    const common = { labels: data.commonLabels, annotations: data.commonAnnotations, generatorUrl: '' };
    for (const alert of [common, ...data.alerts]) {
      addData([alert.generatorUrl, ...alert.annotations.keys(), ...[...alert.labels].flat()]);
      // An alert's own entry covers the common labels, and has all the annotations that they may be twins of.
      if (alert !== common) for (const text of alert.annotations.values()) addSource(text, alert);
    }
    for (const text of data.commonAnnotations.values()) if (!this.#expanded.has(text)) addSource(text, common);
    for (const text of data.routeLabels.values()) {
      for (const alert of [common, ...data.alerts]) addSource(text, alert);
      addSource(text, { labels: data.groupLabels, annotations: new Map() });
    }
    this.value = dataValue(data, (text) => (this.#data.has(text) ? new TwinAnnotation(STRING, text) : text));
  }

  /** Whether a string with this text is taken for an alert's. */
  has(text: string): boolean {
    return this.#data.has(text) || this.#expanded.has(text);
  }

  marked(text: string, isAnnotation: boolean, budget: CallContext): MarkedAnnotation {
    if (!isAnnotation && this.#data.has(text)) return { marked: mark(text, this.#dialect.special), doubts: [] };
    const sources = this.#expanded.get(text);
    if (sources === undefined || !this.#isSpecial(text)) return { marked: text, doubts: [] };
    const marked = this.#marked.getOrInsertComputed(text, () => this.#markAnnotation(text, sources, budget));
    return marked;
  }

  #markAnnotation(text: string, sources: readonly Labelled[], budget: CallContext): MarkedAnnotation {
    const { special, trustsAnnotation, escape } = this.#dialect;
    const origins = sources.map((source) => this.#originsOf(source, budget));
    const inserted = new Map(origins.flatMap((one) => [...one.inserted]));
    const twins = new Map(origins.flatMap((one) => [...one.twins]));
    const markWith = (values: Iterable<string>): string => {
      const marked = this.#search.marked(text, new Set(values), budget);
      return trustsAnnotation(marked) ? marked : mark(text, special);
    };
    const marked = markWith(inserted.keys());
    if (escape === undefined) return { marked, doubts: [] };

    const doubt = (outcome: Doubt['outcome'], labels: LabelNames, otherwise: readonly string[]): Doubt[] => {
      if (labels.size === 0 || escape(markWith(otherwise)) === escape(marked)) return [];
      const found = [...labels].find(([value]) => this.#search.marked(text, new Set([value]), budget) !== text);
      return found ? [{ label: found[1], outcome }] : [];
    };
    const suspects = new Map([...inserted].filter(([value]) => LINK_OR_MENTION.test(value) || isCopy(value, text)));
    const harmless = [...inserted.keys()].filter((value) => !suspects.has(value));
    const all = [...inserted.keys(), ...twins.keys()];
    return { marked, doubts: [...doubt('kept', twins, all), ...doubt('defused', suspects, harmless)] };
  }

  #originsOf(alert: Labelled, budget: CallContext): Origins {
    const known = this.#origins.get(alert);
    if (known !== undefined) return known;
    const inserted = new Map<string, string>();
    for (const [name, value] of alert.labels) {
      if (this.#isSpecial(name)) inserted.set(name, name);
      if (this.#isSpecial(value) && !this.#authored?.includes(name)) inserted.set(value, name);
    }
    const twins = this.#authored === undefined ? this.#twinsAmong(inserted, alert, budget) : new Map<string, string>();
    for (const value of twins.keys()) inserted.delete(value);
    this.#origins.set(alert, { inserted, twins });
    return { inserted, twins };
  }

  /**
   * Authors often write one sentence into both a label and an annotation. A rule that copies a label from outside
   * looks the same, so the benefit of the doubt goes only to a sentence, and only if it mentions nobody.
   */
  #twinsAmong(labels: LabelNames, { annotations }: Labelled, budget: CallContext): LabelNames {
    const { mention } = this.#dialect;
    if (mention === undefined) return new Map();
    const texts = new Set(Array.from(annotations.values(), (text) => text.trim()));
    const sentences = new Map([...labels].filter(([value]) => texts.has(value.trim()) && isSentence(value)));
    const others = new Set([...labels.keys()].filter((value) => !sentences.has(value)));
    return new Map([...sentences].filter(([value]) => !mention.test(this.#search.marked(value, others, budget))));
  }

  #isSpecial(text: string): boolean {
    return text.search(this.#dialect.special) >= 0;
  }
}

/** Tells a label that is worth a warning from one that merely has punctuation, such as `<none>`. */
const LINK_OR_MENTION = /<[!@#]|<https?:|\]\(|\[~|\|https?:|(?<![a-z\d])@\w/i;

const isCopy = (value: string, text: string): boolean => value.trim() === text.trim() && isSentence(value);

/** A path, a name or a bare link is not one. */
function isSentence(value: string): boolean {
  return /\S\s+\S/.test(value.replace(/<[^<>]*>|\[[^[\]]*\]/g, 'x'));
}
