import { type GroupReport, type Notifier, type NotifierSettings, queryRules, withAlerts } from '@tandem/rollup';
import { unpackRules } from '@tandem/rollup/setup';
import { combineGroups } from '@tandem/rollup/status';
import type { HttpRequest, HttpResponse, Route } from '@tandem/runtime/server';

import { loggedInstances, type OperationContext } from '../../operations/context.ts';
import { json } from '../json-response.ts';

/** An instance's report has to fit into one record, so it lists only the first alerts of each rule. */
const REPORTED_ALERTS = 10;

interface RulesApiOptions {
  /** Returns how each rule does in the partitions of this instance. */
  readonly report: () => Promise<readonly GroupReport[]>;
  readonly notifier: Pick<Notifier, 'board' | 'isLoaded'>;
  readonly settings: () => NotifierSettings;
  readonly instance: string;
  /** Whether this process also has the API of Alertmanager, in which `/api/v1/alerts` is a removed route. */
  readonly hasAlertsApi: boolean;
}

/** Prometheus' `/api/v1/rules` and `/api/v1/alerts`, for the whole installation. */
export class RulesApi {
  readonly #options: RulesApiOptions;
  #context: OperationContext | undefined;

  constructor(options: RulesApiOptions) {
    this.#options = options;
  }

  get routes(): readonly Route[] {
    return [
      { method: 'GET', path: '/api/v1/rules', handler: (request) => this.#rules(request) },
      { method: 'GET', path: '/api/v1/alerts', handler: (request) => this.#alerts(request) },
    ];
  }

  /** From now on the figures include those of other instances. */
  follow(context: OperationContext): void {
    this.#context = context;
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
    const { hasAlertsApi, settings, notifier, report } = this.#options;
    if (hasAlertsApi && !settings().isEnabled) return (await import('@tandem/alerts')).gone();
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
    return withAlerts(groups, { snapshots, settings, maxAlerts });
  }

  async #otherReports(): Promise<readonly GroupReport[]> {
    if (this.#context === undefined) return [];
    const { instances } = await loggedInstances(this.#context);
    return instances.flatMap(({ report, isSilent }) =>
      isSilent || report.rules === null || report.id === this.#options.instance
        ? []
        : (unpackRules(report.rules) ?? []),
    );
  }
}

const LOADING = json(503, { status: 'error', errorType: 'unavailable', error: 'the alerts are still being read' });
