/** Read if it exists and no other file is given. */
export const DEFAULT_CONFIG_FILE = 'tandem.yaml';

/**
 * Prometheus' files end in `.yml`, so people give this one the same extension, and that is refused. Passing it over would
 * start Tandem without its users and stores, and reading it could move an installation to another log.
 */
export const UNREAD_CONFIG_FILE = 'tandem.yml';
