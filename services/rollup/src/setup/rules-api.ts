import { json } from '@tandem/admin/json-response';
import type { Instances } from '@tandem/admin/status/instances';
import type { Notifier, NotifierSettings } from '@tandem/notifier';
import { isFor } from '@tandem/rules/groups';
import type { HttpRequest, HttpResponse, Route } from '@tandem/runtime/server';

import { withAlerts } from '../status/alert-status.ts';
import { combineGroups } from '../status/combine-reports.ts';
import { queryRules } from '../status/rules-query.ts';
import type { GroupReport } from '../status/rules-report.ts';
import { unpackRules } from './packed-rules.ts';

/** An instance's report has to fit into one record, so it lists only the first alerts of each rule. */
const REPORTED_ALERTS = 10;

interface RulesApiOptions {
  /** Returns how each rule does in the partitions of this instance. */
  readonly report: () => Promise<readonly GroupReport[]>;
  readonly notifier: Pick<Notifier, 'board' | 'isLoaded'>;
  readonly settings: () => NotifierSettings;
  readonly instance: string;
  readonly instances: () => Promise<Instances>;
  /** Answers for the API of Alertmanager, if this process has that too. There `/api/v1/alerts` is a removed route. */
  readonly gone: (() => Promise<HttpResponse>) | undefined;
}

/** Prometheus' `/api/v1/rules` and `/api/v1/alerts`, for the whole installation. */
export class RulesApi {
  readonly #options: RulesApiOptions;

  constructor(options: RulesApiOptions) {
    this.#options = options;
  }

  get routes(): readonly Route[] {
    return [
      { method: 'GET', path: '/api/v1/rules', handler: (request) => this.#rules(request) },
      { method: 'GET', path: '/api/v1/alerts', handler: (request) => this.#alerts(request) },
    ];
  }

  /** Returns the state of the rules for this instance's report. */
  async reported(): Promise<readonly GroupReport[]> {
    return this.#withAlerts(await this.#options.report(), REPORTED_ALERTS);
  }

  async #rules(request: HttpRequest): Promise<HttpResponse> {
    if (!this.#options.notifier.isLoaded) return LOADING;
    const others = await this.#otherReports();
    const own = await this.#options.report();
    // Groups that only other instances have come last.
    const groups = combineGroups([...own, ...others]).slice(0, own.length);
    const page = queryRules(this.#withAlerts(groups, Infinity, request), request.query);
    if (!page.ok) return json(400, { status: 'error', errorType: 'bad_data', error: page.error });
    return json(200, { status: 'success', data: page.value });
  }

  async #alerts(request: HttpRequest): Promise<HttpResponse> {
    const { gone, settings, notifier, report } = this.#options;
    if (gone !== undefined && !settings().isEnabled) return gone();
    if (!notifier.isLoaded) return LOADING;
    const rules = this.#withAlerts(await report(), Infinity, request).flatMap((group) => group.rules);
    const alerts = rules.flatMap((rule) => (rule.type === 'alerting' ? rule.alerts : []));
    return json(200, { status: 'success', data: { alerts } });
  }

  #withAlerts(groups: readonly GroupReport[], maxAlerts: number, request?: HttpRequest): readonly GroupReport[] {
    const settings = this.#options.settings();
    const wanted = request?.tenant ?? request?.headers[settings.tenantHeader];
    const snapshots = this.#options.notifier.board.groups
      .map(({ newest }) => newest)
      .map((snapshot) => ((wanted ?? snapshot.tenant) === snapshot.tenant ? snapshot : { ...snapshot, rules: [] }));
    const visible = groups.filter((group) => wanted === undefined || isFor(group, String(wanted)));
    return withAlerts(visible, { snapshots, settings, maxAlerts });
  }

  async #otherReports(): Promise<readonly GroupReport[]> {
    const { instances } = await this.#options.instances();
    return instances.flatMap(({ report, isSilent }) =>
      isSilent || report.rules === null || report.id === this.#options.instance
        ? []
        : (unpackRules(report.rules) ?? []),
    );
  }
}

const LOADING = json(503, { status: 'error', errorType: 'unavailable', error: 'the alerts are still being read' });
