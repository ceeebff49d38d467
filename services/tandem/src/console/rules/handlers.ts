import type { RulesViews } from '@tandem/api/rules';
import type { WhyViews } from '@tandem/api/why';

import { RunningRules } from '../../operations/rules/running-rules.ts';
import { atOnce } from '../at-once.ts';
import type { ConsoleContext, Handlers } from '../context.ts';
import { completions } from './completions.ts';
import { FederationPreviews } from './federation-previews.ts';
import { listRules } from './rule-list.ts';
import { runTrial } from './trials.ts';
import { whyAlert } from './why.ts';

export function rulesHandlers(context: ConsoleContext): Pick<Handlers<RulesViews & WhyViews>, 'views'> {
  const running = new RunningRules(context);
  const oneTrial = atOnce(1, 'other rules are being checked, so try again in a moment');
  // After a page, several people follow its link at once. Each gets an answer, but only some get the samples.
  const questions = atOnce(8, 'other questions are being answered, so try again in a moment');
  const limited = atOnce(2, 'they are being read for other questions, so ask again in a moment');
  const complete = completions(context);
  const previews = new FederationPreviews(context);
  return {
    views: {
      rules: async (query) => listRules(await running.current(), query, context.config().dedup, context.now()),
      ruleTrial: (query, { request }) =>
        oneTrial(async () => runTrial(context, query, await running.current(), request)),
      seriesNames: async (query, { request }) => complete(query, await running.current(), request),
      whyAlert: (query, { request }) =>
        questions(async () => whyAlert(context, { query, request, limited, running: await running.current() })),
      federation: async (query, { request }) => previews.read(query, await running.current(), request),
    },
  };
}
