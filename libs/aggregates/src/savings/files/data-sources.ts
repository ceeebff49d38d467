// Tells in which language the queries of a panel, a variable or a trigger are.
import { type Fields, fieldsOf, textAt } from './documents.ts';

/** Sources of `logs` also call their queries `expr`. Those of `other` have different keys. */
export type Language = 'promql' | 'logs' | 'other';

/** The plugins that a dashboard's variables and inputs stand for, by their names. */
export type NamedSources = ReadonlyMap<string, string>;

const LOGS = /loki|logs?(?:[^a-z]|$)|tempo|__expr__/iu;
const PROMQL = /prom|metrics-?datasource|victoriametrics|thanos|mimir|cortex/iu;
/** Grafana's own sources leave the choice to each query. */
const UNDECIDED = /^(?:|datasource|grafana|mixed|-- .* --)$/iu;

/** Adds the sources that a dashboard names. */
export function withNamedSources(known: NamedSources, dashboard: Fields): NamedSources {
  const lists = [
    fieldsOf(dashboard.get('templating')).get('list'),
    dashboard.get('__inputs'),
    dashboard.get('variables'),
  ];
  const own = lists.flatMap((list) => [...fieldsOf(list).values()].flatMap(namedSource));
  return own.length === 0 ? known : new Map([...known, ...own]);
}

function namedSource(value: unknown): (readonly [string, string])[] {
  const outer = fieldsOf(value);
  const fields = textAt(outer, 'kind') === 'DatasourceVariable' ? fieldsOf(outer.get('spec')) : outer;
  const plugin = textAt(fields, 'pluginId') || (textAt(fields, 'type') === 'datasource' ? textAt(fields, 'query') : '');
  return plugin === '' ? [] : [[textAt(fields, 'name'), plugin]];
}

/** Returns `undefined` if an object does not say. */
export function languageOf(fields: Fields, named: NamedSources): Language | undefined {
  const source = fields.get('datasource');
  const name = typeof source === 'string' ? source : textAt(fieldsOf(source), 'uid') || textAt(fields, 'datasourceUid');
  const variable = /^\$\{?(\w+)/u.exec(name)?.[1] ?? '';
  const plugin = named.get(variable) ?? (textAt(fieldsOf(source), 'type') || pluginOfKind(fields));
  if (!UNDECIDED.test(plugin) && !plugin.startsWith('$')) return languageOfPlugin(plugin);
  if (textAt(fields, 'type') === 'logs' || name === '__expr__' || /^loki$/iu.test(name)) return 'logs';
  return undefined;
}

/** Perses, and the second version of Grafana's schema, name the plugin with each query. */
function pluginOfKind(fields: Fields): string {
  const kind = textAt(fields, 'kind');
  if (kind === 'DataQuery') return textAt(fields, 'group');
  return /^(?:loki|tempo|prometheus)$|^(?!Panel|Data|TimeSeries).+(?:TimeSeries|Log|Trace|Profile)Query$/u.test(kind)
    ? kind
    : '';
}

function languageOfPlugin(plugin: string): Language {
  if (LOGS.test(plugin)) return 'logs';
  return PROMQL.test(plugin) ? 'promql' : 'other';
}
