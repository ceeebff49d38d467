import { readdirSync, readFileSync } from 'node:fs';

import { HTTP_ROUTES } from './http.ts';
import { code, type Page, page, table } from './markdown.ts';

const API = new URL('../../../libs/api/src/', import.meta.url);

export function httpPage(): Page {
  const routes = HTTP_ROUTES.map(({ method, path, by, answer }) => {
    const [first = '', ...details] = answer.split(/(?<=\.) /u);
    return { request: code(`${method} ${path}`), by, first, details: details.join(' ') };
  });
  return page('http', 'HTTP', [
    '`tandem up` serves the routes of all its services on one address. It runs alerts only if `alerts.config_file` is set.\n' +
      '[Security](../run/security.md) says who may call which route, and how senders get an address of their own.\n' +
      'The routes under `/api/v2` are compatible with Alertmanager 0.35, except `/api/v2/tandem`.\n',
    table(
      ['request', 'service', 'response'],
      routes.map(({ request, by, first }) => [request, by, first]),
    ),
    '## Parameters and errors\n',
    routes.flatMap(({ request, details }) => (details === '' ? [] : `- ${request}: ${details}\n`)).join(''),
    '## The console\n\nRead a view with `GET /api/v1/console/views/NAME`, and run an action by posting JSON to\n`/api/v1/console/actions/NAME`. Both answer in JSON. [Some commands](cli.md) are views or actions too. Those below\nserve the pages, and have times in Unix milliseconds.\n',
    table(['view', 'result'], declared('View')),
    table(['action', 'effect'], declared('Action')),
  ]);
}

/** Reads the views or the actions that `libs/api` declares, with their comments. */
function declared(kind: 'View' | 'Action'): readonly (readonly string[])[] {
  const member = new RegExp(String.raw`(?:/\*\*((?:(?!\*/).)*)\*/)?\s*readonly (\w+): ${kind}<`, 'gsu');
  return readdirSync(API)
    .toSorted()
    .flatMap((file) => [...readFileSync(new URL(file, API), 'utf8').matchAll(member)])
    .map(([, comment, name = '']) => {
      if (comment === undefined) throw new Error(`cannot describe ${name}: give it a comment in libs/api`);
      return [code(name), comment.replaceAll(/\s*\n\s*\*?/gu, '').trim()];
    });
}
