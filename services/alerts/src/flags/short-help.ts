import { formatExamples } from '@tandem/admin/terminal/help-text';

/** Formats `tandem alerts --help`. It does not read the table of flags, which the other commands would have to load. */
export function formatShortHelp(): string {
  return `${formatExamples(['tandem alerts --config.file=alertmanager.yml --storage.path=data/'])}

Usage: tandem alerts [options]
Run a drop-in Alertmanager replacement that clusters through the log.

  --config.file <file>            routes and receivers (default: alertmanager.yml)
  --storage.path <folder>         directory of the embedded log (default: data/)
  --data.retention <duration>     time to keep expired silences (default: 120h)
  --web.listen-address <address>  on loopback without users (default: :9093)
  --web.external-url <url>        URL for the links in notifications
  --web.config.file <file>        TLS, users and headers
  --cluster.label <name>          instances with the same log and label form a cluster
  --cluster.peer-name <name>      name of this instance, stable across restarts
  --log.level <level>             debug, info, warn or error (default: info)
  --tandem.config-file <file>     Tandem configuration, for a log on Kafka
  --help-long                     list all flags: those of Alertmanager 0.35 are accepted

Configuration keys also work as flags with a prefix, as in --tandem.stream.driver=kafka:
see "tandem help configuration".
`;
}
