export interface ConfigProblem {
  /** The location: `tandem.yaml:12:3`, `--web.listen-address`, `TANDEM_WEB_LISTEN_ADDRESS` or just the file name. */
  readonly where: string;
  /** Names the key concerned and never includes a secret's value. */
  readonly message: string;
}

/** `tandem.yaml:12:3: unknown key "failover_timout" in dedup: did you mean "failover_timeout"?` */
export function formatProblem({ where, message }: ConfigProblem): string {
  return `${where}: ${message}`;
}
