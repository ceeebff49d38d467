import { atOnce } from '@tandem/admin/console/at-once';
import { limitedLog } from '@tandem/admin/console/limited-log';
import { Refused } from '@tandem/admin/refused';
import { pointInTime } from '@tandem/admin/text/point-in-time';
import { rfc3339 } from '@tandem/admin/text/times';
import { formatMatcher, type Matcher } from '@tandem/alertmanager';
import type { Decision, DecisionList, WhyTold } from '@tandem/api/alerts';
import { topicName } from '@tandem/log';
import type { NotificationDecision } from '@tandem/records';

import { Cached } from '../client/cached.ts';
import type { AlertsClient } from '../client/client.ts';
import type { PagesContext } from '../client/context.ts';
import { targetOf } from '../nflog/read-decisions.ts';
import { findWhy, type TargetWhy } from '../nflog/why-evidence.ts';
import { nothingDecided, toldOf, verdict } from '../nflog/why-verdict.ts';
import { countOf, matchersFrom, receiverPattern, receiverTest } from './parameters.ts';
import { Recent } from './recent.ts';
import { labelsOf } from './shown.ts';

const FIRST_ROWS = 25;
const KEPT_LISTS = 32;
/** How far the time line and the search for reasons look past the time in question. */
const WINDOW_MS = 30 * 60_000;
/** Each question reads hours of the topic, and holds the matching decisions. */
const MAX_QUESTIONS = 2;
const MAX_DECISIONS = 20_000;
const MAX_TARGETS = 20;
const MAX_REASONS = 20;

/** The parts of `GET /api/v2/tandem/notifications` that are shown. */
interface DecisionPage {
  readonly nextCursor: string | null;
  readonly notifications: readonly (Pick<
    NotificationDecision,
    'outcome' | 'receiver' | 'integration' | 'index' | 'instance' | 'groupLabels'
  > & {
    readonly time: string;
    readonly summary: string;
    readonly answers: readonly { readonly time: string; readonly message: string }[];
  })[];
}

/** Reads what was decided about notifications. Its methods throw `Refused` if a parameter is invalid. */
export class Notifications {
  readonly #context: PagesContext;
  readonly #client: AlertsClient;
  readonly #lists = new Recent<Cached<DecisionList>>(KEPT_LISTS);
  readonly #limited = atOnce(MAX_QUESTIONS, 'cannot answer: other questions are being answered, try again');

  constructor(context: PagesContext, client: AlertsClient) {
    this.#context = context;
    this.#client = client;
  }

  list(given: URLSearchParams): Promise<DecisionList> {
    const query = new URLSearchParams({ limit: String(countOf(given, 'limit', FIRST_ROWS)) });
    for (const matcher of matchersOf(given)) query.append('filter', formatMatcher(matcher));
    query.set('receiver', receiverPattern(given));
    for (const outcome of given.getAll('outcome')) query.append('outcome', outcome);
    const atMs = this.#timeOf(given);
    if (atMs !== undefined) query.set('until', new Date(atMs + WINDOW_MS).toISOString());
    const load = async (): Promise<DecisionList> => {
      const page = await this.#client.call<DecisionPage>({ method: 'GET', path: '/tandem/notifications', query });
      return { decisions: page.notifications.map(decisionOf), hasMore: page.nextCursor !== null };
    };
    return this.#lists.get(query.toString(), () => new Cached(load, this.#context.now)).get();
  }

  async why(given: URLSearchParams, signal: AbortSignal): Promise<WhyTold> {
    const { log, config, now, stopping } = this.#context;
    const matchers = matchersOf(given);
    const timeMs = this.#timeOf(given) ?? now();
    if (matchers.length === 0) throw new Refused(400, 'cannot answer: name the alert, such as alertname="Down"');
    const prefix = config().stream.kafka.topic_prefix;
    const topics = { notifications: topicName(prefix, 'notifications'), alerts: topicName(prefix, 'alerts') };
    const query = { matchers, timeMs, windowMs: WINDOW_MS, cluster: undefined };
    const reader = limitedLog(log, [signal, stopping]);
    const why = await this.#limited(() => findWhy(reader, topics, query, MAX_DECISIONS));
    if (why.cut > 0) throw new Refused(400, 'cannot answer: too many decisions concern these alerts, add a matcher');
    const isWanted = receiverTest(given);
    const targets = why.targets.filter((target) => isWanted(anyDecision(target)?.receiver ?? ''));
    const reasons =
      why.targets.length === 0
        ? nothingDecided({ ...why, alerts: why.alerts.slice(0, MAX_REASONS) }, query)
        : [`these alerts went only to ${[...new Set(why.targets.map(({ target }) => target))].join(', ')}`];
    return {
      atMs: timeMs,
      total: targets.length,
      targets: targets.slice(0, MAX_TARGETS).map((target) => ({
        target: target.target,
        groupLabels: labelsOf(Object.entries(anyDecision(target)?.groupLabels ?? {})),
        told: toldOf(target, matchers),
        verdict: verdict(target, timeMs),
      })),
      reasons: targets.length === 0 ? reasons : [],
    };
  }

  #timeOf(query: URLSearchParams): number | undefined {
    const text = query.get('at') ?? '';
    if (text === '') return undefined;
    const timeMs = pointInTime(text, this.#context.now());
    if (rfc3339(timeMs + WINDOW_MS) === null) throw new Refused(400, 'cannot read the time: it is out of range');
    return timeMs;
  }
}

function matchersOf(query: URLSearchParams): readonly Matcher[] {
  return query.getAll('filter').flatMap(matchersFrom);
}

function anyDecision({ before, next }: TargetWhy): NotificationDecision | undefined {
  return before[0] ?? next;
}

function decisionOf(decision: DecisionPage['notifications'][number]): Decision {
  const { time, outcome, instance, groupLabels, summary, answers } = decision;
  const shown = outcome === 'sent' && answers.length === 1 ? [] : answers;
  return {
    timeMs: Date.parse(time),
    outcome,
    target: targetOf(decision),
    instance,
    groupLabels: labelsOf(Object.entries(groupLabels)),
    summary,
    attempts: shown.map((answer) => ({ timeMs: Date.parse(answer.time), answer: answer.message })),
  };
}
