import type { Instances } from '@tandem/admin/status/instances';
import type { Route } from '@tandem/runtime/server';

const NO_CONSOLE = 'This link leads to Tandem’s console, but none is running. Start "tandem console".\n';

/**
 * Without an external URL, a rule's alert links to the process that sent it. One that has no console passes the browser
 * on to one that has. The page, or the entry of the runbook, is named in the fragment, which a browser keeps.
 */
export function consoleRedirect(read: () => Promise<Instances>): Route {
  return {
    method: 'GET',
    path: '/',
    aliases: ['/docs/runbook.md'],
    handler: async ({ path }) => {
      const { instances } = await read();
      const found = instances.find(({ isSilent, report }) => !isSilent && report.services.includes('console'));
      if (found !== undefined) return { status: 302, headers: { location: found.report.url + path } };
      return { status: 503, headers: { 'content-type': 'text/plain; charset=utf-8' }, body: NO_CONSOLE };
    },
  };
}
