import { type Matcher, matchesAll } from '@tandem/alertmanager';
import { type AlertDetail, type AlertList, type Coverage, ruleQuestionOf } from '@tandem/api/alerts';

import { matchersOf } from '../../api/matcher-views.ts';
import type { SilenceView } from '../../api/views.ts';
import { inSlices } from '../../time/slices.ts';
import { isFree, type KnownAlert, type Snapshot, worstFirst } from '../client/snapshot.ts';
import { listAlerts } from './alert-list.ts';
import { Recent } from './recent.ts';
import { alertOf, severityOf } from './shown.ts';

const KEPT_LISTS = 32;
const KEPT_INDEXES = 32;
const PREVIEW_ROWS = 20;

/** Answers questions about one snapshot. Open pages repeat them every second, so the answers are kept. */
export class AlertSearch {
  readonly snapshot: Snapshot;
  readonly #signal: AbortSignal;
  readonly #lists = new Recent<Promise<AlertList>>(KEPT_LISTS);
  readonly #details = new Recent<AlertDetail | null>(KEPT_LISTS);
  /** For a label name, the alerts by its value. */
  readonly #indexes = new Recent<ReadonlyMap<string, readonly KnownAlert[]>>(KEPT_INDEXES);
  /** By the ID of a silence, whose matchers never change. */
  readonly #counts = new Map<string, Promise<number>>();

  constructor(snapshot: Snapshot, signal: AbortSignal) {
    this.snapshot = snapshot;
    this.#signal = signal;
  }

  list(query: URLSearchParams): Promise<AlertList> {
    return this.#lists.get(query.toString(), () => listAlerts(this.snapshot, query, this.#signal));
  }

  detail(query: URLSearchParams): AlertDetail | null {
    return this.#details.get(query.toString(), () => {
      const alert = this.#find(query);
      if (alert === undefined) return null;
      const isOther = ({ view }: KnownAlert): boolean => view.fingerprint !== alert.view.fingerprint;
      const group = this.snapshot.groups.find(({ alerts }) => !alerts.every(isOther));
      const free = group?.alerts.filter(isFree) ?? [];
      return {
        ...alertOf(alert, this.snapshot),
        severity: severityOf(alert),
        group: group !== undefined && free.some(isOther) ? { id: group.id, free: free.length } : null,
      };
    });
  }

  /** Relabeling may have changed the labels of a rule's alert, but not its link. */
  #find(query: URLSearchParams): KnownAlert | undefined {
    const id = query.get('id');
    if (id === null) return this.snapshot.alerts.get(query.get('fingerprint') ?? '');
    return [...this.snapshot.alerts.values()].find(({ view: { generatorURL = '' } }) => {
      const question = generatorURL.includes(id) ? ruleQuestionOf(generatorURL) : undefined;
      return question?.['id'] === id && question['tenant'] === query.get('tenant');
    });
  }

  async coverage(matchers: readonly Matcher[]): Promise<Coverage> {
    const alerts = await this.#matching(matchers);
    const first = alerts.toSorted(worstFirst).slice(0, PREVIEW_ROWS);
    return {
      total: alerts.length,
      outOf: this.snapshot.alerts.size,
      alerts: first.map((alert) => ({ ...alertOf(alert, this.snapshot), severity: severityOf(alert) })),
    };
  }

  countCovered({ id, matchers }: SilenceView): Promise<number> {
    const count = this.#counts.get(id) ?? this.#matching(matchersOf(matchers)).then(({ length }) => length);
    this.#counts.set(id, count);
    return count;
  }

  async #matching(matchers: readonly Matcher[]): Promise<readonly KnownAlert[]> {
    const [fewest] = matchers
      .filter(({ type, value }) => type === '=' && value !== '')
      .slice(0, 2)
      .map(({ name, value }) => this.#indexes.get(name, () => this.#index(name)).get(value) ?? [])
      .toSorted((a, b) => a.length - b.length);
    const found: KnownAlert[] = [];
    const test = (alert: KnownAlert): void => {
      if (matchesAll(matchers, alert.labels)) found.push(alert);
    };
    await inSlices(fewest ?? this.snapshot.alerts.values(), test, this.#signal);
    return found;
  }

  #index(name: string): ReadonlyMap<string, readonly KnownAlert[]> {
    const index = new Map<string, KnownAlert[]>();
    for (const alert of this.snapshot.alerts.values()) {
      const value = alert.labels.get(name) ?? '';
      if (index.get(value)?.push(alert) === undefined) index.set(value, [alert]);
    }
    return index;
  }
}
