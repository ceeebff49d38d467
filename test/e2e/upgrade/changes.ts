// What an operator changes while the old build runs. Afterwards only the log knows of these changes.
import { compress, encode, REQUEST_HEADERS } from '@tandem/remote-write';

import { post } from '../../harness/load/write-request.ts';
import { getJson } from '../../harness/stage/query.ts';

/** The cluster that is retired. Its name puts it into the partition of `prod`, whose watermark goes on. */
export const RETIRED = 'previous';
export const RETIRED_SCRAPES = 3;

/** The names that targets had at first, by their later ones. Their positions and aggregates stay under the first. */
export const FIRST_NAMES: Readonly<Record<string, string>> = { store: 'first-store', reduced: 'first-reduced' };

/** It goes on reading the retired cluster, and counts its scrapes. */
export const RETIRED_GROUP = `
  - name: remains
    interval: 1s
    rules: [{ record: 'all:remains', expr: 'sum(count_over_time(last_words[30m]))', labels: { cluster: remains } }]
`;

/**
 * Returns a group whose last rule is incomplete for half an hour after the first two have begun. The second edition
 * changes the labels of one and the expression of the other, which makes neither of them new.
 */
export function addedGroup(edition: 1 | 2): string {
  return `
  - name: added
    interval: 2s
    rules:
      - { record: 'added:relabeled', expr: 'max(zero)', labels: { cluster: added, edition: '${edition}' } }
      - { record: 'added:rewritten', expr: 'max(zero) + ${edition}', labels: { cluster: edition } }
      - record: 'added:reader'
        expr: 'sum(count_over_time(added:relabeled[30m])) + sum(count_over_time(added:rewritten[30m]))'
        labels: { cluster: added }
`;
}

/** Returns the time until which the API calls the last rule of {@link addedGroup} incomplete. */
export async function incompleteUntil(url: string): Promise<string | undefined> {
  const { data } = (await getJson(`${url}/api/v1/rules`)) as {
    data: { groups: { rules: { name: string; incompleteUntil?: string }[] }[] };
  };
  return data.groups.flatMap(({ rules }) => rules).find(({ name }) => name === 'added:reader')?.incompleteUntil;
}

/** A cluster that falls silent after its first scrapes. */
export class RetiredCluster {
  async send(url: string, number: number, timestampMs: number): Promise<void> {
    if (number >= RETIRED_SCRAPES) return;
    const labels = [
      { name: '__name__', value: 'last_words' },
      { name: '__replica__', value: 'a' },
      { name: 'cluster', value: RETIRED },
    ];
    const body = compress(encode('v1', [{ labels, samples: [{ timestampMs, value: number }] }]));
    const { status, text } = await post(url, body, REQUEST_HEADERS.v1);
    if (status !== 204) throw new Error(`cannot send scrape ${number} of ${RETIRED}: ${status} ${text}`);
  }
}
