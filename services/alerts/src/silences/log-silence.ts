import { formatMatchers, type Silence } from '@tandem/alertmanager';
import { type Logger } from '@tandem/runtime/telemetry';

/** What a request made of a silence. */
export type SilenceRequest = 'create' | 'update' | 'expire';

/** Logs who silenced what: the message and the names of upstream's line, by which people look for it. */
export function logSilence(logger: Logger, change: SilenceRequest, silence: Silence): void {
  const { id, createdBy, comment, startsAtMs, endsAtMs, matcherSets } = silence;
  const [StartsAt, EndsAt] = [startsAtMs, endsAtMs].map((ms) => new Date(ms).toISOString());
  const Matchers = matcherSets.map(formatMatchers).join(' or ');
  logger.info({ Id: id, CreatedBy: createdBy, Comment: comment, StartsAt, EndsAt, Matchers }, `${change} silence`);
}
