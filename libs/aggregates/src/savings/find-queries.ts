// Finds the PromQL in rule files, Grafana's dashboards, and the Kubernetes resources that hold either.
import { failure, type Outcome, success } from '@tandem/go/outcome';
import { readDocument, type YamlNode } from '@tandem/go/yaml';

export interface QueryFile {
  readonly name: string;
  readonly text: string;
}

export interface FoundQuery {
  /** The file, and the rule or the dashboard and panel in it. */
  readonly place: string;
  readonly text: string;
}

/** The keys that name a group, a rule, a dashboard, a panel or a variable. */
const NAMES = ['alert', 'record', 'title', 'name'];
const VARIABLE_QUERY = /^\s*(?:label_values|query_result)\(/u;
/** The sources of Grafana's that have an `expr` in another language. */
const NO_PROMQL = new Set(['loki', 'tempo', '__expr__', 'victoriametrics-logs-datasource']);

export function findQueries(file: QueryFile): Outcome<readonly FoundQuery[]> {
  try {
    return queriesIn(file);
  } catch (error) {
    if (error instanceof RangeError) return failure(`${file.name}: it is nested too deeply`);
    throw error;
  }
}

function queriesIn({ name, text }: QueryFile): Outcome<readonly FoundQuery[]> {
  const found: FoundQuery[] = [];
  const json = parseJson(text);
  let linesBefore = 0;
  for (const part of json === undefined ? text.split(/^(?=---(?:\s|$))/mu) : []) {
    const document = readDocument(part);
    if (!document.ok) {
      const { line, column, message } = document.problem;
      return failure(`${name}:${linesBefore + line}:${column}: ${message}`);
    }
    if (document.root !== undefined) collect(plainOf(document.root), [name], found);
    linesBefore += part.split('\n').length - 1;
  }
  collect(json, [name], found);
  return found.length > 0 ? success(found) : failure(`${name}: expected rules or a dashboard, but found no query`);
}

function parseJson(text: string): unknown {
  try {
    return /^\s*[[{]/u.test(text) ? JSON.parse(text.trimStart()) : undefined;
  } catch {
    return undefined;
  }
}

/** What an alias stands for has been found at its anchor, unless it is a query by itself. */
function plainOf(node: YamlNode): unknown {
  if (node.kind === 'alias') return node.target.kind === 'scalar' ? node.target.text : undefined;
  if (node.kind === 'scalar') return node.text;
  if (node.kind === 'list') return node.items.map(plainOf);
  return Object.fromEntries(
    node.entries.map(({ key, value }) => [key.kind === 'scalar' ? key.text : '', plainOf(value)]),
  );
}

function collect(value: unknown, path: readonly string[], into: FoundQuery[]): void {
  // A ConfigMap has its dashboards as text.
  const fields = typeof value === 'string' ? parseJson(value) : value;
  if (typeof fields !== 'object' || fields === null) return;
  const entries = new Map<string, unknown>(Object.entries(fields));
  const { type } = (entries.get('datasource') ?? {}) as { readonly type?: unknown };
  if (typeof type === 'string' && NO_PROMQL.has(type)) return;
  const name = NAMES.map((key) => entries.get(key)).find((each) => typeof each === 'string' && each !== '');
  const own = typeof name === 'string' ? [...path, name] : path;
  for (const [key, child] of entries) {
    const isText = typeof child === 'string' && child.trim() !== '';
    if (isText && (key === 'expr' || (key === 'query' && VARIABLE_QUERY.test(child))))
      into.push({ place: own.join(' › '), text: child.trim() });
    else collect(child, own, into);
  }
}
