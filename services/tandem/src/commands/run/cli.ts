import type { TandemCommand } from '@tandem/admin/command/tandem-command';

import type { ServiceName } from '../../process/pipeline/service-parts.ts';

interface ServiceCommand {
  readonly name: string;
  readonly summary: string;
  readonly services: readonly ServiceName[];
  readonly port: number;
  readonly hasConsole?: boolean;
}

const SERVICE_COMMANDS: readonly ServiceCommand[] = [
  {
    name: 'up',
    summary: 'run everything in one process',
    services: ['ingest', 'dedup', 'rollup', 'forward', 'alerts'],
    port: 9460,
    hasConsole: true,
  },
  {
    name: 'ingest',
    summary: 'run ingest, which appends remote-write requests to the log',
    services: ['ingest'],
    port: 9461,
  },
  {
    name: 'dedup',
    summary: 'run dedup, which keeps the elected replica’s samples for each cluster',
    services: ['dedup'],
    port: 9462,
  },
  {
    name: 'rollup',
    summary: 'run rollup, which evaluates recording rules on the deduplicated stream',
    services: ['rollup'],
    port: 9463,
  },
  {
    name: 'forward',
    summary: 'run forward, which sends the deduplicated stream to its stores',
    services: ['forward'],
    port: 9464,
  },
  {
    name: 'console',
    summary: 'run the web console for services that run apart',
    services: [],
    port: 9465,
    hasConsole: true,
  },
];

/** Adds `up` and the commands that run one service. */
export function addServiceCommands(program: TandemCommand): void {
  for (const { name, summary, services, port, hasConsole = false } of SERVICE_COMMANDS) {
    program
      .command(name)
      .description(summary)
      .example(`tandem ${name} --config.file=tandem.yaml`)
      .note(`It listens on 127.0.0.1:${port}, or with users on :${port}, unless --web.listen-address is given.`)
      .configured()
      .action(async (_flags, { args }: TandemCommand) => {
        const { runServices } = await import('./command.ts');
        const routes = hasConsole ? (await import('../../console/routes.ts')).consoleRoutes : undefined;
        process.exitCode = await runServices({ services, defaultPort: port, console: routes }, args);
      });
  }
}
