export { changedKeys, printConfig } from './effective-config.ts';
export { type Cloneable, fromCloneable, toCloneable } from './cloneable.ts';
export { formatAddress, parseAddress, type Address } from './address.ts';
export { configKeys, type ConfigKey } from './config-key.ts';
export {
  type ConfigOf,
  type ConfigOutcome,
  type ConfigSources,
  type DeepReadonly,
  parseConfig,
  peekConfig,
} from './parse-config.ts';
export { formatDuration, parseDuration } from './duration.ts';
export { parseTime } from './point-in-time.ts';
export { formatProblem, type ConfigProblem } from './problem.ts';
export {
  address,
  derived,
  duration,
  durationOr,
  durationOrFalse,
  filePath,
  quotesOptional,
  secret,
  secretKeys,
  secretUrl,
  section,
  size,
  url,
  verbatim,
  type Bounds,
  type SecretKeys,
} from './schema.ts';
export { Secret, SecretUrl } from './secret.ts';
export { formatSize, parseSize } from './size.ts';
export { withForeignKeys } from './misplaced-keys.ts';
export { ignored } from './ignored-keys.ts';
export { anyOf, exclusive, needs, unsupported } from './key-rules.ts';
