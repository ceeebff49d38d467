import {
  Budget,
  type Environment,
  escapeTemplate,
  execute,
  Execution,
  functionTable,
  type GoFunction,
  isBlank,
  type Node,
  type ParsedTemplate,
  parseTemplate,
  SHARED_TEXT_FUNCTIONS,
  TemplateError,
  type TemplateFile,
  type Value,
  ValueError,
  wellFormed,
} from '@tandem/go/template';
import type { AnyValue } from '@tandem/go/yaml';

import { COLLECTION_FUNCTIONS } from './collection-functions.ts';
import type { TemplateData } from './data.ts';
import { dataValue } from './data-value.ts';
import { DEFAULT_FILE } from './defaults.ts';
import { AlertTexts, type Doubt } from './markup/alert-texts.ts';
import { DIALECTS, type Markup } from './markup/dialects.ts';
import { MarkingExecution } from './markup/marking-execution.ts';
import { type Dialect, mark } from './markup/marks.ts';
import type { MayParse } from './rendered-yaml.ts';
import { renderStructure, type Structure, YAML } from './structure.ts';
import { TEXT_FUNCTIONS } from './text-functions.ts';
import { timeFunctions } from './time-functions.ts';

export interface TemplatesOptions {
  /** Returns Unix ms, for the functions `now` and `since`. */
  readonly now: () => number;
  /** `global.authored_labels`. */
  readonly authoredLabels?: readonly string[] | undefined;
}

/** Hears what happens while a template is rendered. */
export interface RenderListener {
  /** Returns true if the text that was printed before the error is to be the result. Otherwise the error is thrown. */
  readonly accepts?: (error: TemplateError, hasPrinted: boolean) => boolean;
  /** May be called many times for the same doubt. */
  readonly doubts?: (doubt: Doubt) => void;
  /** What a structured field has printed stays text if this refuses it. */
  readonly mayParse?: MayParse;
}

type Definitions = Map<string, readonly Node[]>;

/** The names of the functions that Alertmanager adds to Go's. */
export const TEMPLATE_FUNCTIONS: ReadonlySet<string> = new Set([...createFunctions(() => 0).keys(), 'routeLabels']);

const MAX_CACHED = 10_000;
/** The characters that are kept of a failed template's output, which may have failed by being too large. */
const MAX_UNFINISHED = 1024 * 1024;
let defaults: Definitions | undefined;

/** The default templates and a configuration's template files. The constructor and all methods throw `TemplateError`. */
export class Templates {
  readonly #definitions: Definitions;
  readonly #functions: ReadonlyMap<string, GoFunction>;
  readonly #authoredLabels: readonly string[] | undefined;
  readonly #inline = new Map<string, ParsedTemplate>();
  readonly #escaped = new WeakMap<ParsedTemplate, ParsedTemplate>();
  readonly #values = new WeakMap<TemplateData, Value>();

  /** A later definition replaces an earlier one. Each file is also a template, named like the last part of its path. */
  constructor(files: readonly TemplateFile[], { now, authoredLabels }: TemplatesOptions) {
    this.#authoredLabels = authoredLabels;
    this.#definitions = parseFiles(files);
    this.#functions = createFunctions(now);
  }

  /** Renders an inline template like Go's text/template. With `markup`, what the alerts hold stays text in that chat. */
  text(source: string, data: TemplateData, markup?: Markup, listener: RenderListener = {}): string {
    const dialect = markup && DIALECTS[markup];
    const { output } = this.#renderInline(source, data, dialect, listener);
    return dialect ? dialect.escape(output) : output;
  }

  /** Renders an inline template like Go's html/template, which escapes each value for its place in the page. */
  html(source: string, data: TemplateData, markup?: 'mentions', listener: RenderListener = {}): string {
    const parsed = this.#parse(source);
    const environment = this.#environment(parsed, (name) => data.routeLabels.get(name) ?? '');
    const escaped = this.#escaped.getOrInsertComputed(parsed, () => escapeTemplate(parsed.body, environment));
    const rewritten: Environment = { ...environment, template: (name) => escaped.definitions.get(name) };
    const { output } = this.#run(escaped.body, rewritten, data, markup && DIALECTS[markup], listener);
    return markup ? DIALECTS[markup].escape(output) : output;
  }

  /** Renders the keys and strings of a free-form setting. A result that is YAML for another type becomes that type. */
  structure(value: AnyValue, data: TemplateData, listener: RenderListener = {}): Structure {
    let values: ReadonlySet<string> | undefined;
    const isAlertValue = (text: string): boolean => (values ??= alertValues(data)).has(text);
    const render = (source: string): string => {
      const { output, isWhole } = this.#renderInline(source, data, YAML, listener);
      // Half a map or list would pass for a whole one, so it stays text.
      return isWhole ? output : mark(output, YAML.special);
    };
    return renderStructure(value, render, { isAlertValue, mayParse: listener.mayParse });
  }

  /** Renders a route label, given data whose route labels are still templates. They may refer to each other. */
  routeLabel(name: string, data: TemplateData): string {
    const budget = new Budget();
    const rendered = new Map<string, string>();
    const resolve = (label: string, callers: readonly string[]): string => {
      const path = [...callers, label];
      if (callers.includes(label)) throw new ValueError(`route label cycle detected: ${path.join(' -> ')}`);
      const source = data.routeLabels.get(label) ?? '';
      const text = rendered.getOrInsertComputed(label, () =>
        this.#render(source, data, (other) => resolve(other, path), budget),
      );
      return text;
    };
    return resolve(name, []);
  }

  #render(source: string, data: TemplateData, routeLabel: (name: string) => string, budget: Budget): string {
    if (!source.includes('{{')) return source;
    const parsed = this.#parse(source);
    return execute(parsed.body, this.#valueOf(data), new Execution(this.#environment(parsed, routeLabel), budget));
  }

  /** With a dialect, the output is marked text. */
  #renderInline(source: string, data: TemplateData, dialect: Dialect | undefined, listener: RenderListener): Rendered {
    if (!source.includes('{{')) return { output: source, isWhole: true };
    const parsed = this.#parse(source);
    const environment = this.#environment(parsed, (name) => data.routeLabels.get(name) ?? '');
    return this.#run(parsed.body, environment, data, dialect, listener);
  }

  #run(
    nodes: readonly Node[],
    environment: Environment,
    data: TemplateData,
    dialect: Dialect | undefined,
    listener: RenderListener,
  ): Rendered {
    if (dialect === undefined) return finish(nodes, this.#valueOf(data), new Execution(environment), listener);
    const texts = AlertTexts.of(data, dialect, this.#authoredLabels);
    return finish(nodes, texts.value, new MarkingExecution(environment, texts, dialect, listener.doubts), listener);
  }

  #environment({ definitions }: ParsedTemplate, routeLabel: (name: string) => string): Environment {
    const routeLabels: GoFunction = { parameters: ['string'], call: ([name]: [string]) => routeLabel(name) };
    return {
      function: (name) => (name === 'routeLabels' ? routeLabels : this.#functions.get(name)),
      template: (name) => {
        defaults ??= parseFiles([DEFAULT_FILE]);
        return override(override(defaults.get(name), this.#definitions.get(name)), definitions.get(name));
      },
    };
  }

  #parse(text: string): ParsedTemplate {
    if (this.#inline.size > MAX_CACHED) this.#inline.clear();
    const parsed = this.#inline.getOrInsertComputed(text, () => parseTemplate({ name: '', text }, TEMPLATE_FUNCTIONS));
    return parsed;
  }

  #valueOf(data: TemplateData): Value {
    const value = this.#values.getOrInsertComputed(data, () => dataValue(data));
    return value;
  }
}

interface Rendered {
  readonly output: string;
  readonly isWhole: boolean;
}

function finish(nodes: readonly Node[], data: Value, run: Execution, { accepts }: RenderListener): Rendered {
  try {
    return { output: execute(nodes, data, run), isWhole: true };
  } catch (error) {
    if (!(error instanceof TemplateError) || !accepts?.(error, /\S/.test(run.output))) throw error;
    return { output: wellFormed(run.output.slice(0, MAX_UNFINISHED)), isWhole: false };
  }
}

function alertValues({ alerts }: TemplateData): ReadonlySet<string> {
  const values = alerts.flatMap(({ labels, annotations }) => [...labels.values(), ...annotations.values()]);
  return new Set(values.map((value) => value.trim()));
}

function createFunctions(now: () => number): ReadonlyMap<string, GoFunction> {
  return functionTable({ ...SHARED_TEXT_FUNCTIONS, ...TEXT_FUNCTIONS, ...COLLECTION_FUNCTIONS, ...timeFunctions(now) });
}

function parseFiles(files: readonly TemplateFile[]): Definitions {
  const all: Definitions = new Map();
  for (const file of files) {
    const { body, definitions } = parseTemplate(file, TEMPLATE_FUNCTIONS);
    const baseName = file.name.slice(file.name.lastIndexOf('/') + 1);
    for (const [name, nodes] of [[baseName, body] as const, ...definitions])
      all.set(name, override(all.get(name), nodes) ?? nodes);
  }
  return all;
}

function override(
  earlier: readonly Node[] | undefined,
  later: readonly Node[] | undefined,
): readonly Node[] | undefined {
  return later === undefined || isBlank(later) ? (earlier ?? later) : later;
}
