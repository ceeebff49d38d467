import {
  execute,
  Execution,
  goMessageOf,
  type ParsedTemplate,
  parseTemplate,
  TemplateError,
  type TemplateFile,
  type Value,
} from '@tandem/go/template';

import { FUNCTION_NAMES, functionOf, type Surroundings } from './functions.ts';

/** Prometheus puts this before each template, so the columns in its error messages count it. */
const VARIABLES =
  '{{$labels := .Labels}}{{$externalLabels := .ExternalLabels}}{{$externalURL := .ExternalURL}}{{$value := .Value}}';

/** A label or an annotation of an alerting rule. */
export class AlertTemplate {
  /** It is unset for plain text. */
  readonly parsed: ParsedTemplate | undefined;
  readonly #text: string;
  readonly #source: TemplateFile;

  /** @throws {TemplateError} if the text does not parse */
  constructor(text: string, alert: string) {
    this.#text = text;
    this.#source = { name: `__alert_${alert}`, text: VARIABLES + text };
    this.parsed = text.includes('{{') ? parseTemplate(this.#source, FUNCTION_NAMES) : undefined;
  }

  /** As in Prometheus, a template that fails yields its error, and the alert goes on. */
  expand(data: () => Value, surroundings: Surroundings, onError: (problem: string) => void): string {
    const { parsed } = this;
    if (parsed === undefined) return this.#text;
    const run = new Execution({
      template: (name) => parsed.definitions.get(name),
      function: (name) => functionOf(name, surroundings),
    });
    try {
      return execute(parsed.body, data(), run);
    } catch (error) {
      if (!(error instanceof TemplateError)) throw error;
      onError(error.reason);
      const message = goMessageOf(error, this.#source, parsed);
      return `<error expanding template: error executing template ${this.#source.name}: ${message}>`;
    }
  }
}

/** Returns the first syntax error of a template. */
export function templateProblem(text: string): string | undefined {
  try {
    parseTemplate({ name: '', text: VARIABLES + text }, FUNCTION_NAMES);
    return undefined;
  } catch (error) {
    if (error instanceof TemplateError) return error.reason;
    throw error;
  }
}
