import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';

import type { Claim } from '@tandem/log';
import type { RuleSet } from '@tandem/records';
import type { RuleGroup } from '@tandem/rules/planning';
import type { Logger } from '@tandem/runtime/telemetry';
import { sleep } from '@tandem/runtime/time';

import type { RuleSetKeys } from '../config/set-keys.ts';
import { continueNames, type NamedGroup, namedGroupOf, namesOf } from '../config/stored-names.ts';
import { type Listing, type Offer, wantedSets } from './rule-set.ts';
import { SOURCES } from './sources.ts';
import { type SetsAccess, StoredSets } from './stored-sets.ts';

/** What the configuration in force says about rule sets. A reload replaces the object. */
export interface Admission {
  readonly keys: RuleSetKeys;
  /** Says why a text cannot run, if it cannot. It never throws. */
  readonly problemOf: (offer: Offer) => string | null;
  groupsOf(sets: readonly RuleSet[]): readonly RuleGroup[];
}

export interface KeeperOptions extends SetsAccess {
  /** Those with which the process has started. */
  readonly keys: RuleSetKeys;
  readonly admission: () => Admission;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

const POLL_MS = 1000;

/** Keeps the topic `rule-sets` equal to the good versions of what the sources offer. One instance at a time does. */
export class Keeper {
  readonly #options: KeeperOptions;
  readonly #claim: Claim;
  readonly #stored: StoredSets;
  #admission: Admission | undefined;
  /** The last offer of each set, with its verdict. */
  #checked = new Map<string, { readonly offer: Offer; readonly problem: string | null }>();

  constructor(options: KeeperOptions, claim: Claim) {
    this.#options = options;
    this.#claim = claim;
    this.#stored = new StoredSets(options);
  }

  /** Runs until the claim ends. Rejects when a commit fails. */
  async run(): Promise<void> {
    const { keys, logger } = this.#options;
    const { signal } = this.#claim;
    const loaded = await this.#stored.load(signal);
    let stored: ReadonlyMap<string, RuleSet> = new Map(loaded.map((set) => [set.name, set]));
    const sources = SOURCES.map((source) => source.open(keys, { signal, logger }));
    while (!signal.aborted) {
      const admission = this.#options.admission();
      const listings = sources.flatMap((list) => list(admission.keys));
      await this.#check(listings, admission);
      const good = wantedSets(stored, listings, ({ name }) => this.#checked.get(name)?.problem ?? null);
      const wanted = withNamesAfter(stored, good, admission);
      await this.#write(stored, wanted);
      stored = wanted;
      await sleep(POLL_MS, signal);
    }
  }

  async #check(listings: readonly Listing[], admission: Admission): Promise<void> {
    const known = admission === this.#admission ? this.#checked : undefined;
    this.#admission = admission;
    this.#checked = new Map();
    for (const offer of listings.flatMap((listing) => (listing.state === 'listed' ? listing.offers : []))) {
      const last = known?.get(offer.name);
      const isSame = last !== undefined && isDeepStrictEqual(last.offer, offer);
      this.#checked.set(offer.name, isSame ? last : { offer, problem: admission.problemOf(offer) });
      // The process may also take samples.
      if (!isSame) await nextTurn();
    }
  }

  /** One transaction has all changes, so a group that moves between sets is never missing or doubled. */
  async #write(stored: ReadonlyMap<string, RuleSet>, wanted: ReadonlyMap<string, RuleSet>): Promise<void> {
    const { logger } = this.#options;
    const names = new Set([...stored.keys(), ...wanted.keys()]);
    const changed = [...names].filter((name) => !isDeepStrictEqual(stored.get(name), wanted.get(name)));
    if (changed.length === 0 || this.#claim.signal.aborted) return;
    // It has yet to read its own last change, which this one replaces.
    await this.#stored.load(this.#claim.signal);
    const records = this.#stored.recordsOf(new Map(changed.map((name) => [name, wanted.get(name)])));
    await this.#claim.commit(this.#claim.position, records);
    for (const name of changed) {
      const { problem = null } = wanted.get(name) ?? {};
      if (problem !== null) logger.warn({ name, problem }, 'cannot apply a rule set, so it stays as it was');
      else if (wanted.has(name)) logger.info({ name }, 'applied a rule set');
      else
        logger.info({ name }, stored.get(name)?.text === null ? 'a problem with rules is over' : 'removed a rule set');
    }
  }
}

/** Lets the groups of changed sets keep their names in the log, also those that move to another set. */
export function withNamesAfter(
  stored: ReadonlyMap<string, RuleSet>,
  wanted: ReadonlyMap<string, RuleSet>,
  admission: Pick<Admission, 'groupsOf'>,
): ReadonlyMap<string, RuleSet> {
  const plainOf = (sets: typeof stored): unknown =>
    new Map(Array.from(sets, ([name, set]) => [name, withoutNames(set)]));
  if (isDeepStrictEqual(plainOf(stored), plainOf(wanted))) return stored;
  const groupsOf = (set: RuleSet): readonly NamedGroup[] =>
    admission.groupsOf([set]).map((group) => namedGroupOf(group, set.tenant));
  const after = Array.from(wanted.values(), withoutNames).map((set) => ({ set, groups: groupsOf(set) }));
  const names = continueNames(
    [...stored.values()].flatMap(groupsOf),
    after.flatMap(({ groups }) => groups),
  );
  return new Map(
    after.map(({ set, groups }) => {
      const storedNames = namesOf(groups, names);
      return [set.name, { ...set, storedNames }];
    }),
  );
}

function withoutNames(set: RuleSet): RuleSet {
  return { ...set, storedNames: {} };
}
