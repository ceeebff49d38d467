import {
  checkSilence,
  expireSilence,
  isFarAhead,
  keepAcknowledgement,
  type MatcherMode,
  type RequestedSilence,
  setSilence,
  type Silence,
  type SilenceChange,
  silenceRetainedUntilMs,
  SilenceTable,
} from '@tandem/alertmanager';
import type { LogRecord } from '@tandem/log';

import { FollowedTopic, type TopicOptions } from '../log/followed-topic.ts';
import type { EncodedRecord } from '../log/keys.ts';
import { decodeSilence, encodeSilence } from './silence-codec.ts';
import { silenceSizeBytes } from './silence-size.ts';

export type SetSilenceOutcome =
  | { readonly kind: 'set'; readonly id: string }
  /** The error is Alertmanager's, without the `invalid silence: ` prefix. */
  | { readonly kind: 'invalid'; readonly error: string }
  | { readonly kind: 'not-found' }
  /** The number or size limit for silences was exceeded. The error is Alertmanager's. */
  | { readonly kind: 'limited'; readonly error: string }
  /** The log is unavailable, and the silence to change is not known here. */
  | { readonly kind: 'log-unavailable'; readonly error: string };

export type ExpireSilenceOutcome = 'expired' | 'already-expired' | 'not-found' | 'log-unavailable';

export type SilenceAction = 'create' | 'update' | 'expire';

interface SilenceTopicOptions extends TopicOptions {
  readonly matcherMode: MatcherMode;
  readonly retentionMs: number;
  readonly maxSilences: number;
  readonly maxSilenceSizeBytes: number;
  readonly newId: () => string;
  /** Called after each change of the table. */
  readonly onTableChanged: () => void;
  /** Waits until the table is on this instance's disk, as far as that is possible. */
  readonly saved: () => Promise<unknown>;
  /** Called with the silences that the log turns out to lack, although it should have had them. */
  readonly onLacking: (ids: readonly string[]) => void;
  /** Called once a requested change has been made. */
  readonly onChanged: (change: SilenceAction, silence: Silence) => void;
}

/** The largest silence that fits in a record together with its key and headers. */
export const MAX_RECORD_BYTES = 900_000;

/** Records per append, because the log limits the size of a batch. */
const BATCH = 500;

/** The silences of a cluster. A change takes effect here at once, and reaches the log as soon as that is available. */
export class SilenceTopic {
  readonly table = new SilenceTable();
  readonly topic: FollowedTopic;
  readonly #options: SilenceTopicOptions;
  readonly #unshared = new Set<string>();
  /** Those of them that come from the local copy, or from a former life of the topic. */
  readonly #expected = new Set<string>();

  constructor(options: SilenceTopicOptions) {
    this.#options = options;
    const apply = (id: string, record: LogRecord): string | undefined => {
      const decoded = record.value === null ? undefined : decodeSilence(record);
      if (decoded?.ok === false) return decoded.error;
      this.#apply(id, decoded?.value);
      return undefined;
    };
    this.topic = new FollowedTopic(options, apply, () => this.#expectInLog(this.table.values()));
  }

  /** The IDs of the silences whose version here has not been seen in the log. */
  get unshared(): ReadonlySet<string> {
    return this.#unshared;
  }

  /** Takes silences that do not come from the log, unless later versions are known. */
  adopt(silences: readonly Silence[]): void {
    for (const silence of silences) if (this.table.put(silence)) this.#unshared.add(silence.id);
    this.#options.onTableChanged();
  }

  /** Takes the silences of the local copy, before the log is read. */
  restore(silences: readonly Silence[]): void {
    this.adopt(silences);
    this.#expectInLog(silences);
  }

  #expectInLog(silences: Iterable<Silence>): void {
    for (const { id } of silences) {
      this.#unshared.add(id);
      this.#expected.add(id);
    }
  }

  /** Appends what the log turns out to lack. Returns false if it is unavailable. */
  async share(): Promise<boolean> {
    const ids = [...this.#unshared];
    for (let from = 0; from < ids.length; from += BATCH) {
      const batch = ids.slice(from, from + BATCH);
      if ((await Promise.all(batch.map((id) => this.topic.readToEnd(id)))).includes(false)) return false;
      const lacking = batch.filter((id) => this.#unshared.has(id)).flatMap((id) => this.table.get(id) ?? []);
      const lost = lacking.filter(({ id }) => this.#expected.delete(id));
      if (lost.length > 0) this.#options.onLacking(lost.map(({ id }) => id));
      if (!(await this.#append(lacking))) return false;
    }
    return true;
  }

  #apply(id: string, logged: Silence | undefined): void {
    this.#expected.delete(id);
    if (logged === undefined) this.table.delete(id);
    if (logged === undefined || this.table.put(logged)) this.#options.onTableChanged();
    // Compaction keeps the last record, so a later version has to follow an earlier one that came late.
    if (logged?.updatedAtMs === this.table.get(id)?.updatedAtMs) this.#unshared.delete(id);
    else this.#unshared.add(id);
  }

  /** Creates or updates a silence. Resolves once the change is in the log, or that has turned out to be unavailable. */
  async set(id: string | undefined, requested: RequestedSilence): Promise<SetSilenceOutcome> {
    const checked = this.#check(requested);
    if ('kind' in checked) return checked;
    const hasLog = id === undefined || (await this.topic.readToEnd(id));
    const existing = id === undefined ? undefined : this.table.get(id);
    if (id !== undefined && existing === undefined) return hasLog ? { kind: 'not-found' } : LOG_UNAVAILABLE;
    const { clock, newId } = this.#options;
    const versionMs = nextVersionMs(existing, clock.now());
    // The next version of a silence from a clock that was ahead would be in the future too, so a new one replaces it.
    const isReplaced = existing !== undefined && isFarAhead(versionMs, clock.now());
    const nowMs = isReplaced ? clock.now() : versionMs;
    const wanted = { ...requested, startsAtMs: requested.startsAtMs ?? nowMs, matcherSets: checked };
    const expired = isReplaced ? expireSilence(existing, versionMs) : undefined;
    const made = setSilence(isReplaced ? undefined : existing, wanted, nowMs, newId());
    const change = { ...made, silence: keepAcknowledgement(existing, made.silence), ...(expired && { expired }) };
    return this.#checkLimits(change) ?? this.#commit(change, existing, hasLog);
  }

  /** Rejects a silence that cannot fit in a record before compiling its regular expressions. */
  #check(requested: RequestedSilence): Silence['matcherSets'] | SetSilenceOutcome {
    const minBytes = silenceSizeBytes({ ...requested, id: '', startsAtMs: 0, updatedAtMs: 0 }, 0);
    if (minBytes > MAX_RECORD_BYTES) return this.#tooLarge(minBytes);
    const checked = checkSilence(requested, this.#options.matcherMode);
    return checked.ok ? checked.value : { kind: 'invalid', error: checked.error };
  }

  get #maxBytes(): number {
    const { maxSilenceSizeBytes } = this.#options;
    return maxSilenceSizeBytes > 0 ? Math.min(maxSilenceSizeBytes, MAX_RECORD_BYTES) : MAX_RECORD_BYTES;
  }

  #tooLarge(bytes: number): SetSilenceOutcome {
    return limit(`silence exceeded maximum size: ${bytes} bytes (limit: ${this.#maxBytes} bytes)`);
  }

  async #commit(change: SilenceChange, existing: Silence | undefined, hasLog: boolean): Promise<SetSilenceOutcome> {
    await this.#store(changed(change), hasLog);
    const { silence, expired } = change;
    if (expired !== undefined) this.#options.onChanged('expire', expired);
    this.#options.onChanged(silence.id === existing?.id ? 'update' : 'create', silence);
    return { kind: 'set', id: silence.id };
  }

  /** Expires a silence. It resolves as `set` does. */
  async expire(id: string): Promise<ExpireSilenceOutcome> {
    const hasLog = await this.topic.readToEnd(id);
    const existing = this.table.get(id);
    if (existing === undefined) return hasLog ? 'not-found' : 'log-unavailable';
    const expired = expireSilence(existing, nextVersionMs(existing, this.#options.clock.now()));
    if (expired === undefined) return 'already-expired';
    await this.#store([expired], hasLog);
    this.#options.onChanged('expire', expired);
    return 'expired';
  }

  /** Appends the imported silences that are newer than the known versions. Returns whether that succeeded. */
  import(silences: readonly Silence[]): Promise<boolean> {
    this.adopt(silences);
    return this.share();
  }

  /** Deletes silences past their retention. Returns their number, or `undefined` if the log is unavailable. */
  async collect(nowMs: number): Promise<number | undefined> {
    const ids = this.table.pastRetention(nowMs, this.#options.retentionMs);
    return (await this.#write(ids.map((id) => this.topic.keys.tombstone(id)))) ? ids.length : undefined;
  }

  #checkLimits({ silence, expired }: SilenceChange): SetSilenceOutcome | undefined {
    const { maxSilences, retentionMs } = this.#options;
    const isNew = this.table.get(silence.id) === undefined;
    if (isNew && maxSilences > 0 && this.table.size >= maxSilences) {
      return limit(`exceeded maximum number of silences: ${this.table.size} (limit: ${maxSilences})`);
    }
    const sizes = [silence, ...(expired === undefined ? [] : [expired])].map((version) =>
      silenceSizeBytes(version, silenceRetainedUntilMs(version, retentionMs)),
    );
    const size = Math.max(...sizes);
    return size > this.#maxBytes ? this.#tooLarge(size) : undefined;
  }

  async #store(silences: readonly Silence[], hasLog: boolean): Promise<void> {
    this.adopt(silences);
    await Promise.all([this.topic.withTimeout(this.#options.saved), this.#append(hasLog ? silences : [])]);
  }

  #append(silences: readonly Silence[]): Promise<boolean> {
    return this.#write(
      silences.map((silence) => ({ key: this.topic.keys.encode(silence.id), ...encodeSilence(silence) })),
    );
  }

  /** Appends records and waits until they are applied locally. */
  async #write(written: readonly EncodedRecord[]): Promise<boolean> {
    if (written.length === 0) return true;
    const { topic } = this;
    const done = await topic.withTimeout(async (signal) => {
      // After a timeout the records may be out of date.
      if (!(await topic.opened) || signal.aborted) return false;
      await topic.readBack(await topic.append(written), signal);
      return true;
    });
    return done === true;
  }
}

const LOG_UNAVAILABLE: SetSilenceOutcome = { kind: 'log-unavailable', error: 'the log cannot be reached' };

function limit(error: string): SetSilenceOutcome {
  return { kind: 'limited', error };
}

/** Versions are merged by timestamp, so an update must be newer than its predecessor despite any clock skew. */
function nextVersionMs(existing: Silence | undefined, nowMs: number): number {
  return existing === undefined ? nowMs : Math.max(nowMs, existing.updatedAtMs + 1);
}

function changed({ silence, expired }: SilenceChange): readonly Silence[] {
  return expired === undefined ? [silence] : [expired, silence];
}
