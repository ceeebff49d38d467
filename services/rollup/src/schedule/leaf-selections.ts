import type { Leaf, PlannedGroup } from '@tandem/rules/groups';

import type { Selection } from './series-pace.ts';

interface LeafSelection extends Selection {
  readonly leaves: readonly string[];
}

/** A selection is found by following its leaves. */
interface Branch {
  readonly branches: Map<string, Branch>;
  selection?: LeafSelection;
}

/** Divides the series of one sender by the leaves that select them. */
export class LeafSelections {
  readonly all: LeafSelection[] = [];
  readonly #common: Pick<Selection, 'sender' | 'share' | 'isLeftOut'>;
  readonly #root: Branch = { branches: new Map() };
  #byGroup = new WeakMap<PlannedGroup, readonly Selection[]>();

  constructor(common: Pick<Selection, 'sender' | 'share' | 'isLeftOut'>) {
    this.#common = common;
  }

  /** Returns the selection of the series that exactly these leaves select. A new one may owe a sample at any time. */
  of(leaves: readonly Leaf[]): Selection {
    let branch = this.#root;
    for (const { id } of leaves) {
      const next = branch.branches.get(id) ?? { branches: new Map() };
      branch.branches.set(id, next);
      branch = next;
    }
    if (branch.selection !== undefined) return branch.selection;
    const { sender, share, isLeftOut } = this.#common;
    branch.selection = {
      leaves: leaves.map(({ id }) => id),
      share,
      intervalMs: 0,
      hasOwnTimestamps: false,
      nextMs: -Infinity,
      isLeftOut,
      sender,
    };
    this.all.push(branch.selection);
    this.#byGroup = new WeakMap();
    return branch.selection;
  }

  /** Returns the selections that a group's leaves have a part in. */
  selectedBy(group: PlannedGroup): readonly Selection[] {
    let read = this.#byGroup.get(group);
    if (read !== undefined) return read;
    const ids = new Set(group.leaves.map(({ id }) => id));
    read = this.all.filter(({ leaves }) => leaves.some((id) => ids.has(id)));
    this.#byGroup.set(group, read);
    return read;
  }
}
