import type { CallContext } from '../../go-template/values/value.ts';
import type { TemplateData } from '../data.ts';
import { LabelPieces } from './label-pieces.ts';
import { type Dialect, mark, mergeMarks } from './marks.ts';

/** How many characters cost one step of a template's budget. */
const SEARCHED_PER_STEP = 1024;
const MARKED_PER_STEP = 8;

/** Knows which strings come from a notification's alerts, and which parts of them. */
export class AlertTexts {
  static readonly #latest = new WeakMap<TemplateData, AlertTexts>();
  readonly #dialect: Dialect;
  readonly #pieces: LabelPieces;
  readonly #data = new Set<string>();
  /** Annotations and route labels: written by authors, but with these values possibly expanded into them. */
  readonly #expanded = new Map<string, Set<string>>();
  readonly #marked = new Map<string, string>();

  /** The fields of one notification share the work. */
  static of(data: TemplateData, dialect: Dialect): AlertTexts {
    const latest = this.#latest.get(data);
    const texts = latest && latest.#dialect === dialect ? latest : new AlertTexts(data, dialect);
    this.#latest.set(data, texts);
    return texts;
  }

  constructor(data: TemplateData, dialect: Dialect) {
    this.#dialect = dialect;
    this.#pieces = new LabelPieces(dialect);
    const addData = (texts: readonly string[]): string[] => {
      const special = texts.filter((text) => text.search(dialect.special) >= 0);
      for (const text of special) this.#data.add(text);
      return special;
    };
    addData([data.receiver, data.externalUrl, ...[...data.groupLabels].flat()]);
    for (const { labels, annotations, generatorUrl } of [
      { labels: data.commonLabels, annotations: data.commonAnnotations, generatorUrl: '' },
      ...data.alerts,
    ]) {
      addData([generatorUrl, ...annotations.keys()]);
      const values = addData([...labels].flat());
      for (const text of annotations.values()) {
        const known = this.#expanded.get(text) ?? new Set();
        for (const value of values) known.add(value);
        this.#expanded.set(text, known);
      }
    }
    for (const text of data.routeLabels.values()) this.#expanded.set(text, this.#data);
  }

  marked(text: string, budget: CallContext): string {
    const { special, trustsAnnotation } = this.#dialect;
    if (this.#data.has(text)) return mark(text, special);
    const values = this.#expanded.get(text);
    if (values === undefined) return text;
    let marked = this.#marked.get(text);
    if (marked === undefined) {
      marked = this.#pieces.marked(text, values, budget);
      for (const value of values) {
        const found = text.includes(value);
        budget.spend(text.length / (found ? MARKED_PER_STEP : SEARCHED_PER_STEP));
        if (found) marked = mergeMarks(marked, text.split(value).join(mark(value, special)));
      }
      if (!trustsAnnotation(marked)) marked = mark(text, special);
      this.#marked.set(text, marked);
    }
    return marked;
  }
}
