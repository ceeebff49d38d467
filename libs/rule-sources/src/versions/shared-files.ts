// All instances run the same version of the rule files (see "Rule files in the log" in rollup's SPEC.md).
import { LogError } from '@tandem/log';
import { rulesIdOf } from '@tandem/rules/groups';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import type { RuleConfig } from '../config/rule-config.ts';
import { namesAfter, readRules, type RollupRules } from '../files/read-rules.ts';
import type { Superseded } from '../sets/superseded.ts';
import { contentHashOf, type FilesVersion, versionIdOf, withFilesVersion } from './files-version.ts';
import { type FilesAccess, StoredFiles } from './stored-files.ts';

export interface SharedFilesOptions extends FilesAccess {
  /** The instance's present configuration, for all that a version leaves open. */
  readonly config: () => RuleConfig;
  /** Resolves to whether another instance is known to run, and to have files with a content hash. */
  readonly isHeld: (hash: string) => Promise<boolean>;
  /** Resolves to whether no running instance has files with a content hash any more. */
  readonly isAbandoned: (hash: string) => Promise<boolean>;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

/** What the instance has read. */
interface OwnFiles {
  readonly version: FilesVersion;
  /**
   * A version is `unsent` until this instance has put it in force. The version that it reads at its start is `starting`,
   * and becomes `waiting` if it would take rules from another instance.
   * A `stand-in` is the last good copy of files that were refused, and gives way to any
   * version in the log.
   */
  readonly state: 'starting' | 'waiting' | 'unsent' | 'sent' | 'stand-in';
}

/** Decides which version of the rule files an instance runs. It allows one look at a time. */
export class SharedFiles {
  readonly #options: SharedFilesOptions;
  readonly #stored: StoredFiles;
  #own: OwnFiles;
  #inForce: FilesVersion;
  /** The last version that this instance has found to be unusable. */
  #refused: FilesVersion | undefined;
  #tooLarge: OwnFiles | undefined;

  constructor(options: SharedFilesOptions, version: FilesVersion, isStandIn: boolean) {
    this.#options = options;
    this.#stored = new StoredFiles(options);
    this.#own = { version, state: isStandIn ? 'stand-in' : 'starting' };
    this.#inForce = version;
  }

  /** It stays the same object until another version comes into force. */
  get inForce(): FilesVersion {
    return this.#inForce;
  }

  /** The usable versions that were in force before, oldest first. */
  get earlier(): readonly Superseded<FilesVersion>[] {
    return this.#stored.versions.filter(
      ({ value }) => value !== this.#inForce && !(this.#plan(value) instanceof Error),
    );
  }

  /** The content hash of the instance's own files, unless they were refused. */
  get ownHash(): string | undefined {
    return this.#own.state === 'stand-in' ? undefined : contentHashOf(this.#own.version);
  }

  /**
   * Takes the files of a reload, and returns whether they have changed. Those that have not are not put in force again,
   * so a reload for another reason takes back no edit that has yet to reach this instance.
   */
  offer(version: FilesVersion): boolean {
    const { version: before, state } = this.#own;
    if (state !== 'stand-in' && versionIdOf(version) === versionIdOf(before)) return false;
    // A sidecar may copy the files one by one. Such a reload says nothing against the rules that are still to come.
    const isStarting = (state === 'starting' || state === 'waiting') && this.#onlyAdds(before, version);
    this.#own = { version, state: isStarting ? 'starting' : 'unsent' };
    return true;
  }

  /**
   * Reads the log, and writes the instance's own version if that is due. If the topic is unusable, a version that was
   * due comes into force here alone.
   *
   * @throws {LogError}
   */
  async look(signal: AbortSignal): Promise<void> {
    try {
      await this.#follow(signal);
      if (this.#own.state === 'starting') await this.#settleStart();
      if (await this.#isOwnDue()) await this.#publish(signal);
    } catch (error) {
      if (error instanceof LogError && !error.retryable && isToSend(this.#own)) this.#runOwn();
      throw error;
    }
  }

  async #follow(signal: AbortSignal): Promise<void> {
    await this.#stored.refresh(signal);
    const { newest } = this.#stored;
    if (newest === undefined || newest === this.#inForce || newest === this.#refused) return;
    const planned = this.#plan(newest);
    if (planned instanceof Error) {
      this.#refused = newest;
      this.#options.logger.warn({ error: planned }, 'cannot run the rule files of another instance');
    } else this.#inForce = newest;
  }

  async #settleStart(): Promise<void> {
    const { isHeld, logger } = this.#options;
    const own = this.#own;
    const { newest } = this.#stored;
    const waits = newest !== undefined && !this.#onlyAdds(newest, own.version) && (await isHeld(contentHashOf(newest)));
    if (this.#own !== own) return;
    this.#own = { ...own, state: waits ? 'waiting' : 'unsent' };
    if (waits) logger.info({}, 'the rule files lack or change rules that another instance has, so those go on running');
  }

  #onlyAdds(before: FilesVersion, after: FilesVersion): boolean {
    if (contentHashOf(before) === contentHashOf(after)) return true;
    const old = this.#plan(before);
    const own = this.#plan(after);
    return old instanceof Error || own instanceof Error || rulesIn(old).isSubsetOf(rulesIn(own));
  }

  async #isOwnDue(): Promise<boolean> {
    const { isAbandoned, logger } = this.#options;
    const { version, state } = this.#own;
    const { newest } = this.#stored;
    if (newest === undefined) return this.#own !== this.#tooLarge;
    if (state !== 'sent' && state !== 'waiting') return state === 'unsent';
    const hash = contentHashOf(newest);
    if (hash === contentHashOf(version) || !(await isAbandoned(hash))) return false;
    logger.info({ hash }, 'no running instance has the rule files in force, so they are withdrawn');
    return true;
  }

  async #publish(signal: AbortSignal): Promise<void> {
    const own = this.#own;
    const { newest } = this.#stored;
    const isInForce = newest !== undefined && versionIdOf(newest) === versionIdOf(own.version);
    const outcome = isInForce ? 'written' : await this.#stored.write(this.#named(own.version));
    if (this.#own !== own) return;
    if (own.state !== 'stand-in') this.#own = { ...own, state: 'sent' };
    if (outcome === 'too-large') {
      this.#tooLarge = this.#own;
      this.#options.logger.warn({}, 'the rule files are too large for the log, so each instance runs its own');
      this.#runOwn();
    }
    await this.#follow(signal);
  }

  #runOwn(): void {
    const { version } = this.#own;
    if (versionIdOf(version) !== versionIdOf(this.#inForce)) this.#inForce = this.#named(version);
  }

  #named(version: FilesVersion): FilesVersion {
    const before = this.#plan(this.#inForce);
    const after = this.#plan(version);
    return before instanceof Error || after instanceof Error
      ? version
      : { ...version, storedNames: namesAfter(before, after) };
  }

  #plan(version: FilesVersion): RollupRules | Error {
    try {
      return readRules(withFilesVersion(this.#options.config(), version), NO_LOGGER, version.longWindowProblem);
    } catch (error) {
      if (error instanceof Error) return error;
      throw error;
    }
  }
}

function isToSend({ state }: OwnFiles): boolean {
  return state === 'starting' || state === 'unsent';
}

/** Returns all that decides the results and alerts of each rule. Only its id tells that of a stream aggregation. */
function rulesIn({ groups }: RollupRules): ReadonlySet<string> {
  const all = groups.flatMap(({ id, group, rules }) =>
    rules.map(({ rule: { record, text, labels, expression, alerting } }) => [
      [record, expression === undefined ? rulesIdOf(id) : text, labels],
      [alerting?.labels, alerting?.forMs, alerting?.keepFiringForMs],
      [group.intervalMs, group.limit, group.perCluster],
    ]),
  );
  return new Set(all.map((rule) => JSON.stringify(rule)));
}
