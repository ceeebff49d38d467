import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';

import { ruleFilesAt } from '@tandem/admin/glob';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';

import type { TenantEntry } from '../config/set-keys.ts';
import { type Listing, type Offer, setNameOf } from './rule-set.ts';
import type { RuleSetSource } from './source.ts';

/** The files of `rollup.tenants`. A half-written file can be valid, so two polls have to agree. */
export const TENANT_FILES: RuleSetSource = {
  mayHaveSetsForAllTenants: false,
  reloadedKeys: ['tenants'],
  listForCheck: ({ tenants }) => listTenantFiles(tenants, new Set()),
  isConfigured: ({ tenants }) => tenants.some(({ rule_files: files }) => files.length > 0),
  open() {
    let last: readonly Listing[] = [];
    const withFiles = new Set<string>();
    return ({ tenants }) => {
      const before = last;
      last = listTenantFiles(tenants, withFiles);
      for (const { origin, state } of last) if (state === 'listed') withFiles.add(origin);
      return last.map((listing, index) =>
        isDeepStrictEqual(listing, before[index])
          ? listing
          : { origin: listing.origin, tenant: listing.tenant, state: 'pending' },
      );
    };
  },
};

/**
 * Reads the files of `rollup.tenants`, with a listing for each pattern. It never throws.
 *
 * @param withFiles the origins that this instance has seen with files
 */
function listTenantFiles(entries: readonly TenantEntry[], withFiles: ReadonlySet<string>): readonly Listing[] {
  return entries.flatMap((entry) => entry.rule_files.map((pattern) => listPattern(entry, pattern, withFiles)));
}

function listPattern(entry: TenantEntry, pattern: string, withFiles: ReadonlySet<string>): Listing {
  const common = { origin: setNameOf(entry.tenant, resolve(pattern)), tenant: entry.tenant };
  try {
    const files = ruleFilesAt(pattern);
    // A volume that is not mounted must not end the rules, while files that were deleted do.
    if (files.length === 0 && !withFiles.has(common.origin))
      return { ...common, state: 'failed', problem: `there is no file ${pattern}` };
    return { ...common, state: 'listed', offers: files.map((file) => offerOf(entry, resolve(file))) };
  } catch (error) {
    return { ...common, state: 'failed', problem: describeError(error) };
  }
}

function offerOf({ tenant, per_cluster: isPerCluster }: TenantEntry, file: string): Offer {
  const common = { name: setNameOf(tenant, file), tenant, isPerCluster };
  try {
    return { ...common, text: readTextFile(file), problem: null };
  } catch (error) {
    return { ...common, text: null, problem: describeError(error) };
  }
}
