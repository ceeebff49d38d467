// Finds the PromQL in rule files, in dashboards of Grafana and Perses, and in Kubernetes manifests.
import type { UnreadPlace } from '@tandem/api/savings';

import { type Language, languageOf, type NamedSources, withNamedSources } from './data-sources.ts';
import { documentsIn, type Fields, fieldsOf, isPacked, parseJson, textAt, unpacked } from './documents.ts';

export interface QueryFile {
  readonly name: string;
  readonly text: string;
  /** Why it has no text. */
  readonly problem?: string | undefined;
}

export interface FoundQuery {
  /** The file, and the rule or the dashboard and panel in it. */
  readonly place: string;
  readonly text: string;
}

export interface FoundInFile {
  readonly name: string;
  readonly queries: readonly FoundQuery[];
  /** The places that may have queries which it could not get at. */
  readonly unread: readonly UnreadPlace[];
  /** Texts that are no query, but may name the metrics of one. */
  readonly mentions: readonly FoundQuery[];
}

/** Where in a file a value is. */
interface Place {
  readonly path: readonly string[];
  readonly language: Language;
  readonly sources: NamedSources;
  /** The `kind` of the enclosing resource. */
  readonly resource: string;
}

/** The keys that name a group, a rule, a dashboard, a panel or a variable. */
const NAMES = ['alert', 'record', 'title', 'name'];
/** KEDA, Argo Rollouts, Flagger, Sloth and the Prometheus adapter use such keys too. */
const QUERY_KEY = /^(?:expression|promql|__legacyStringValue)$|query$/iu;
const FIXED_VARIABLE = /^(?:custom|constant|textbox|text|interval|datasource)(?:variable)?$/iu;
const FILTER_VARIABLE = /^(?:adhoc|groupby)(?:variable)?$/iu;
/** With these, the Grafana Operator or Grafana's chart gets a dashboard from elsewhere. */
const ELSEWHERE = ['url', 'grafanaCom', 'jsonnet', 'jsonnetLib', 'configMapRef', 'oci'];
const TEMPLATE_QUERY = /\{\{(?=(?:(?!\}\}).)*\bquery\b)(?:(?!\}\})[^"`])*("(?:\\.|[^"\\])*"|`[^`]*`)/gsu;

/** Accounts for every file. A library panel counts as read if any of them has its model. */
export function findQueries(files: readonly QueryFile[]): readonly FoundInFile[] {
  const searches = files.map((file) => new Search(file));
  const models = new Set(searches.flatMap((search) => search.models));
  return searches.map(({ name, queries, unread, mentions, libraryPanels }) => {
    const reason =
      'the file has only the name of this library panel; add its model, or export the dashboard for sharing';
    const missing = libraryPanels.flatMap(({ uid, place }) => (models.has(uid) ? [] : { place, reason }));
    return { name, queries, unread: [...unread, ...missing], mentions };
  });
}

class Search {
  readonly name: string;
  readonly queries: FoundQuery[] = [];
  readonly unread: UnreadPlace[] = [];
  readonly mentions: FoundQuery[] = [];
  readonly libraryPanels: { readonly uid: string; readonly place: string }[] = [];
  /** The IDs of the library panels whose queries it has. */
  readonly models: string[] = [];

  constructor({ name, text, problem }: QueryFile) {
    this.name = name;
    const place: Place = { path: [name], language: 'promql', sources: new Map(), resource: '' };
    try {
      if (problem === undefined) this.#inText(text, place);
      else this.#cannotRead(place, problem);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#cannotRead(place, 'it is nested too deeply', text);
    }
  }

  #inText(text: string, place: Place): void {
    for (const document of documentsIn(text)) {
      if (document.read.ok) this.#inValue(document.read.value, place);
      else this.#cannotRead(place, document.read.error, document.text);
    }
  }

  #inValue(value: unknown, outer: Place): void {
    const fields = fieldsOf(value);
    if (fields.size === 0) return;
    const place = placeIn(fields, outer);
    if (this.#inVariable(fields, place)) return;
    this.#noteReferences(fields, place);
    for (const [key, child] of fields) {
      if (typeof child === 'string') this.#inField(key, child.trim(), fields, place);
      else if (key === 'binaryData' || (key === 'data' && textAt(fields, 'kind') === 'Secret'))
        this.#inBase64(child, place);
      // A variable's options are results of its query.
      else if (key !== 'current') this.#inValue(child, place);
    }
  }

  #inField(key: string, text: string, fields: Fields, place: Place): void {
    if (text === '') return;
    const named = { ...place, path: /\.\w+$/u.test(key) ? [...place.path, key] : place.path };
    const json = parseJson(text);
    if (json !== undefined) this.#inValue(json, named);
    else if (isPacked(text)) this.#inBase64({ [key]: text }, place);
    else if (isQueryField(key, fields, place)) this.#add(place, text);
    else if (/(?:^|\.)json$/u.test(key) || /^[\s-]*"?(?:expr|query)"?\s*:/mu.test(text)) this.#inText(text, named);
    else for (const [, literal = ''] of text.matchAll(TEMPLATE_QUERY)) this.#add(place, templateQueryOf(literal));
  }

  #inBase64(values: unknown, place: Place): void {
    for (const [key, value] of fieldsOf(values)) {
      const text = unpacked(String(value));
      if (!text.ok) this.#cannotRead({ ...place, path: [...place.path, key] }, text.error);
      // Most of a Secret is no document, and nothing of it may be printed.
      else if (/\.(?:json|ya?ml)(?:\.gz)?$|^gzipJson$/u.test(key) && /\b(?:expr|query)\b/u.test(text.value))
        this.#inText(text.value, { ...place, path: [...place.path, key] });
    }
  }

  /** Returns whether an object is a variable whose keys hold no query as it is. */
  #inVariable(fields: Fields, place: Place): boolean {
    const type = fields.has('name') && fields.has('type') ? textAt(fields, 'type') : textAt(fields, 'kind');
    const own = fields.has('spec') ? fieldsOf(fields.get('spec')) : fields;
    const label = textAt(own, 'labelName');
    if (FIXED_VARIABLE.test(type) && !fields.has('targets') && !fields.has('gridPos')) {
      // A query may have it in the place of a metric.
      if (!/datasource/iu.test(type))
        this.mentions.push(foundAt(place, `${textAt(own, 'query')} ${textAt(own, 'value')}`));
    } else if (FILTER_VARIABLE.test(type)) {
      if (place.language === 'promql') this.#cannotRead(place, 'with this variable, a viewer can select by any label');
    } else if (type === 'PrometheusLabelValuesVariable' || type === 'PrometheusLabelNamesVariable') {
      const matchers = [...fieldsOf(own.get('matchers')).values()].map(String);
      for (const matcher of matchers.length === 0 ? [''] : matchers) {
        const parts = [matcher, label].filter(Boolean).join(', ');
        this.#add(place, label === '' ? `label_names(${parts})` : `label_values(${parts})`);
      }
    } else return false;
    return true;
  }

  #noteReferences(fields: Fields, place: Place): void {
    const uid = textAt(fields, 'uid');
    if (uid !== '' && (fields.has('model') || fields.has('targets'))) this.models.push(uid);
    const library = fieldsOf(fields.get('libraryPanel'));
    if (library.size > 0 && !fields.has('targets')) {
      const path = new Set([...place.path, textAt(library, 'name') || 'library panel']);
      this.libraryPanels.push({ uid: textAt(library, 'uid'), place: [...path].join(' › ') });
    }
    const isResource = /^Grafana(?:Dashboard|LibraryPanel)$/u.test(textAt(fields, 'kind'));
    const key = isResource ? ELSEWHERE.find((each) => fieldsOf(fields.get('spec')).has(each)) : undefined;
    if (key !== undefined) this.#cannotRead(place, `its dashboard comes from spec.${key}; add that as a file`);
    else if (fields.has('gnetId') && !fields.has('panels') && !fields.has('rows'))
      this.#cannotRead(place, 'its dashboard comes from gnetId; add that as a file');
  }

  #add(place: Place, text: string): void {
    this.queries.push(foundAt(place, text));
  }

  #cannotRead(place: Place, reason: string, text?: string): void {
    this.unread.push({ place: place.path.join(' › '), reason });
    if (text !== undefined) this.mentions.push(foundAt(place, text));
  }
}

function foundAt({ path }: Place, text: string): FoundQuery {
  return { place: path.join(' › '), text };
}

function placeIn(fields: Fields, outer: Place): Place {
  const sources = withNamedSources(outer.sources, fields);
  const described = fieldsOf(fields.get(fields.has('apiVersion') ? 'metadata' : 'display'));
  const name = [...NAMES.map((key) => textAt(fields, key)), textAt(described, 'name')].find(Boolean);
  return {
    path: name === undefined || name === outer.path.at(-1) ? outer.path : [...outer.path, name],
    language: languageOf(fields, sources) ?? outer.language,
    sources,
    resource: fields.has('apiVersion') ? textAt(fields, 'kind') : outer.resource,
  };
}

function isQueryField(key: string, fields: Fields, { language, resource }: Place): boolean {
  if (key === 'expr') return language !== 'logs';
  if (language !== 'promql') return false;
  // Pyrra makes its rules from selectors.
  if (key === 'metric') return resource === 'ServiceLevelObjective';
  // Grafana keeps what a query has been under another source, and has expressions of its own.
  if (textAt(fields, 'expr') !== '' || (key === 'expression' && fields.has('refId'))) return false;
  return QUERY_KEY.test(key) || (key === 'definition' && !fields.has('query'));
}

/** What `printf` fills in counts as a variable. */
function templateQueryOf(literal: string): string {
  const text = literal.slice(1, -1);
  return (literal.startsWith('"') ? text.replaceAll(/\\(.)/gu, '$1') : text).replaceAll(/%[a-z]/gu, '${filled}');
}
