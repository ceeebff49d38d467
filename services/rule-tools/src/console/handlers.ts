import { atOnce } from '@tandem/admin/console/at-once';
import type { Handlers } from '@tandem/admin/console/handlers';
import type { RulesViews } from '@tandem/api/rules';
import type { SavingsViews } from '@tandem/api/savings';

import { runningRulesOf } from '../trials/running-rules.ts';
import { completions } from './completions.ts';
import type { RulesContext } from './context.ts';
import { FederationPreviews } from './federation-previews.ts';
import { listRules } from './rule-list.ts';
import { countSavings } from './savings.ts';
import { runTrial } from './trials.ts';

export function rulesHandlers(context: RulesContext): Pick<Handlers<RulesViews & SavingsViews>, 'views'> {
  const running = runningRulesOf(context);
  const oneTrial = atOnce(1, 'other rules are being checked, so try again in a moment');
  const complete = completions(context);
  const previews = new FederationPreviews(context);
  return {
    views: {
      rules: async (query) => listRules(await running.current(), query, context.config().dedup, context.now()),
      ruleTrial: (query, { request }) =>
        oneTrial(async () => runTrial(context, query, await running.current(), request)),
      savings: (query, { request }) => oneTrial(() => countSavings(context, query, request)),
      seriesNames: async (query, { request }) => complete(query, await running.current(), request),
      federation: async (query, { request }) => previews.read(query, await running.current(), request),
    },
  };
}
