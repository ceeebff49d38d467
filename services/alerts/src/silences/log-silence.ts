import { formatMatchers, type Silence } from '@tandem/alertmanager';
import { type Logger } from '@tandem/runtime/telemetry';

export type SilenceRequest = 'create' | 'update' | 'expire';

/** Logs a silence change with Alertmanager's message and field names, so that existing log searches work. */
export function logSilence(logger: Logger, change: SilenceRequest, silence: Silence): void {
  const { id, createdBy, comment, startsAtMs, endsAtMs, matcherSets } = silence;
  const [StartsAt, EndsAt] = [startsAtMs, endsAtMs].map((ms) => new Date(ms).toISOString());
  const Matchers = matcherSets.map(formatMatchers).join(' or ');
  logger.info({ Id: id, CreatedBy: createdBy, Comment: comment, StartsAt, EndsAt, Matchers }, `${change} silence`);
}
