/** Services map an error's category to an HTTP status or an exit code. */
export type ErrorCategory =
  /** The caller sent invalid input, so a retry will not help. */
  | 'input'
  /** The configuration, or a file it refers to, is invalid. */
  | 'config'
  /** An external system is temporarily unavailable. */
  | 'unavailable'
  /** A size, memory or disk limit was reached. */
  | 'limit'
  /** Another process holds the resource. */
  | 'conflict'
  /** An object was used in the wrong state, for example after `close`. */
  | 'state';

/** One row of the error reference. */
export interface CatalogueEntry {
  /** The cause, in a sentence or two. */
  readonly meaning: string;
  /** The action an operator should take. */
  readonly remedy: string;
  readonly category: ErrorCategory;
  /** Whether the same call may succeed later. */
  readonly retryable: boolean;
}

const entry = (
  category: ErrorCategory,
  retryable: boolean,
  text: { readonly meaning: string; readonly remedy: string },
): CatalogueEntry => ({ ...text, category, retryable });

/** All of Tandem's error codes. A test checks that they are exactly the codes that the sources raise. */
export const ERROR_CATALOGUE = {
  TANDEM_ALERTS_CONFIG: entry('config', false, {
    meaning: 'The file alertmanager.yml, or a template it refers to, is invalid.',
    remedy:
      'Fix the problem at the reported line and column. "tandem check alerts" runs the same check without starting.',
  }),
  TANDEM_ALERTS_FOLDER_IN_USE: entry('config', false, {
    meaning:
      'An instance without clustering has the --storage.path of another instance, and they would share their alerts.',
    remedy: 'Give each its own folder. If they are meant to be one cluster, remove the empty --cluster.listen-address.',
  }),
  TANDEM_ALERTS_PEER_APART: entry('config', false, {
    meaning: 'An instance that --cluster.peer names runs on another log, so the two would share no alerts or silences.',
    remedy: 'Give both the same Kafka, or on one machine the same --storage.path. Otherwise remove --cluster.peer.',
  }),
  TANDEM_ALERTS_SNAPSHOT: entry('config', false, {
    meaning: 'An Alertmanager snapshot in --storage.path cannot be read. The message gives the location.',
    remedy: 'Restore the file from a backup, or move it away to start without its silences or notification log.',
  }),
  TANDEM_BACKFILL_LABELS: entry('config', false, {
    meaning: 'The series in the store have other labels than Tandem’s, so a backfill would double them.',
    remedy: 'Compare the two series in the message. Pass --drop-label for labels that the store adds, or --reevaluate.',
  }),
  TANDEM_BACKFILL_QUERY: entry('limit', false, {
    meaning: 'A backfill writes out the earlier rules that a rule reads, and the query has become too long.',
    remedy: 'Shorten the chain of rules, or run the backfill with rule files that leave out the long window on it.',
  }),
  TANDEM_BACKFILL_STORE: entry('unavailable', true, {
    meaning: 'The store of a backfill is unreachable, refused a query, or gave an incomplete or invalid answer.',
    remedy: 'Fix the reported problem and run the same command again. It resumes where it stopped.',
  }),
  TANDEM_HTTP_HANDLER_FAILED: entry('state', false, {
    meaning: 'A request handler failed unexpectedly, and the client got a 500.',
    remedy: 'This is a bug. Report it with the log line.',
  }),
  TANDEM_LEASE_UNAVAILABLE: entry('unavailable', true, {
    meaning: 'The lease store is unreachable. Samples keep flowing, and elections are shown as degraded.',
    remedy: 'Check that the store in lease.driver is running and reachable, and that the credentials are correct.',
  }),
  TANDEM_LIFECYCLE_START_TIMEOUT: entry('unavailable', true, {
    meaning: 'A component did not start within its deadline.',
    remedy: 'Check the preceding log lines to see what the component was waiting for.',
  }),
  TANDEM_LIFECYCLE_STATE: entry('state', false, {
    meaning: 'A component was used before it had started, or started after it had stopped.',
    remedy: 'Restart the process, since a component can only run once. Report it if it happens again.',
  }),
  TANDEM_LIFECYCLE_STOP_TIMEOUT: entry('unavailable', false, {
    meaning: 'A component did not stop within its deadline, and the process exits anyway.',
    remedy:
      'No acknowledged data is lost. If it happens again, check what the component was waiting for, or raise the deadline.',
  }),
  TANDEM_LOG_CLOSED: entry('state', false, {
    meaning: 'The log was used after it had been closed, usually during shutdown.',
    remedy: 'Ignore it during shutdown. Otherwise, report it.',
  }),
  TANDEM_LOG_FENCED: entry('conflict', false, {
    meaning: 'Another instance took over the partition, so this one can no longer commit.',
    remedy: 'Ignore a single occurrence. If partitions keep moving, look for slow or overloaded instances.',
  }),
  TANDEM_LOG_FULL: entry('limit', true, {
    meaning: 'The log cannot accept records because its disk or its write queue is full.',
    remedy:
      'Bring back the consumer that "tandem doctor" names, free disk space, or lower the rate. Senders retry automatically.',
  }),
  TANDEM_LOG_FORMAT: entry('config', false, {
    meaning: 'The log has another format than the one that this version reads.',
    remedy: 'Migrate an earlier format with "tandem migrate". A later one needs a later version of Tandem.',
  }),
  TANDEM_LOG_MISCONFIGURED: entry('config', false, {
    meaning: 'A setting of the log is incompatible with Tandem.',
    remedy: 'Change the setting named in the message.',
  }),
  TANDEM_LOG_TOO_LARGE: entry('limit', false, {
    meaning: 'A record exceeds the size limit of the log.',
    remedy: 'Raise the limit of the topic and the broker, or configure senders to use smaller requests.',
  }),
  TANDEM_LOG_UNAVAILABLE: entry('unavailable', true, {
    meaning: 'The log could not be reached or did not acknowledge in time.',
    remedy: 'Check the brokers or the disk. Senders retry automatically.',
  }),
  TANDEM_LOG_UNKNOWN_TOPIC: entry('config', false, {
    meaning: 'A topic does not exist.',
    remedy: 'Run "tandem topics create", and check stream.kafka.topic_prefix.',
  }),
  TANDEM_RECEIVERS_CONFIG: entry('config', false, {
    meaning: 'A receiver in alertmanager.yml uses an unsupported setting or an unreadable certificate.',
    remedy:
      'Fix the reported problem, which "tandem check alerts" also shows. The previous configuration stays active.',
  }),
  TANDEM_SERVER_ADDRESS: entry('config', false, {
    meaning: 'The listen address is not available on this machine, or the process may not bind it.',
    remedy: 'Set web.listen_address to a local address and a port that the process may bind.',
  }),
  TANDEM_SERVER_ADDRESS_IN_USE: entry('config', true, {
    meaning: 'Another process is already listening on the address.',
    remedy:
      'Stop the other process ("ss -ltnp" names it), or choose another port with --web.listen-address or web.listen_address. The port for senders is web.senders_listen_address, and that of tandem sink --listen-address.',
  }),
  TANDEM_SERVER_CREDENTIALS: entry('config', false, {
    meaning: 'An entry in ingest.credentials names a file without a token, or a user while web.config_file has none.',
    remedy: 'Fix the reported problem. A running process keeps its previous tokens.',
  }),
  TANDEM_SERVER_WEB_CONFIG: entry('config', false, {
    meaning:
      'The file in --web.config.file, or a certificate or key it refers to, is invalid or unreadable, or there are roles and it has no users.',
    remedy: 'Fix the reported problem. A running process keeps its previous web configuration.',
  }),
  TANDEM_STORAGE_PATH: entry('config', false, {
    meaning: 'The folder in storage.path cannot be created, or the process may not write to it.',
    remedy:
      'Give that user the folder (chown, or fsGroup on Kubernetes), mount it writable and with free space, or choose another with --storage.path or storage.path.',
  }),
} as const satisfies Readonly<Record<string, CatalogueEntry>>;

export type ErrorCode = keyof typeof ERROR_CATALOGUE;

export function isErrorCode(value: unknown): value is ErrorCode {
  return typeof value === 'string' && Object.hasOwn(ERROR_CATALOGUE, value);
}
