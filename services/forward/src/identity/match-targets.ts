import type { KnownTarget, TargetRegistry } from '@tandem/admin/log/target-registry';

/** A configured target, with what the registry would say of it if it were new. */
export interface Candidate extends Omit<KnownTarget, 'id' | 'isRemoved' | 'backlog'> {
  /** Whether the group of its name has a position, which it keeps even if the registry has lost the target. */
  readonly hasPosition: boolean;
}

type Rule = (known: KnownTarget, target: Candidate) => boolean;

/** A `start_from` that is set along with a name asks for a new target. One that is left over from before does not. */
const keepsStart: Rule = (known, { startFrom }) => startFrom === '' || startFrom === known.startFrom;
/** The name of a removed target may have been given to another store, which must not get what that target has missed. */
const isBack: Rule = (known, target) =>
  keepsStart(known, target) && (known.address === '' || known.address === target.address);
const hasName: Rule = (known, target) => known.name === target.name && (!known.isRemoved || isBack(known, target));
const hasPlace: Rule = (known, target) =>
  known.place === target.place && known.host === target.host && keepsStart(known, target);
const hasStore: Rule = (known, target) =>
  known.store === target.store && known.host === target.host && keepsStart(known, target);

/** Each rule is tried for all targets before the next, so that targets can swap their names or pass them on. */
const RULES: readonly Rule[] = [
  (known, target) => hasName(known, target) && known.store === target.store,
  (known, target) => hasStore(known, target) && !known.isRemoved,
  hasName,
  hasStore,
  (known, target) => hasPlace(known, target) && !known.isRemoved,
];

/**
 * Finds each target among the known ones, and returns the registry that follows. It begins with the targets, in order.
 *
 * @param defaultStartMs where a new target without a `start_from` begins
 */
export function matchTargets(
  registry: TargetRegistry,
  targets: readonly Candidate[],
  defaultStartMs = 0,
): TargetRegistry {
  const matches = new Map<Candidate, Pick<KnownTarget, 'id' | 'startMs'>>();
  for (const target of targets) {
    const isUnknown = registry.every(({ id, name }) => id !== target.name && name !== target.name);
    if (isUnknown && target.hasPosition) matches.set(target, { id: target.name, startMs: 0 });
  }
  const unmatched = new Set(registry);
  for (const rule of RULES) {
    for (const target of targets) {
      const known = matches.has(target) ? undefined : [...unmatched].find((each) => rule(each, target));
      if (known === undefined) continue;
      matches.set(target, known);
      unmatched.delete(known);
    }
  }
  const configured = targets.map((target): KnownTarget => {
    const { name, store, place, address, host, startFrom } = target;
    const firstMs = startFrom === '' ? defaultStartMs : target.startMs;
    const { id, startMs } = matches.get(target) ?? { id: freeId(registry, name), startMs: firstMs };
    return { id, name, store, place, address, host, isRemoved: false, startFrom, startMs };
  });
  return [...configured, ...Array.from(unmatched, (known) => ({ ...known, isRemoved: true }))];
}

/** No name has a dot. */
function freeId(registry: TargetRegistry, name: string): string {
  const taken = new Set(registry.map(({ id }) => id));
  let id = name;
  for (let number = 2; taken.has(id); number++) id = `${name}.${number}`;
  return id;
}
