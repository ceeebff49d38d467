import type { ReceiverData } from '@tandem/alertmanager';

import { defineReceiver, type Delivery } from '../common/receiver-type.ts';
import { Refusal } from '../common/response.ts';
import { renderIssue, updatedFields } from './issue.ts';
import { type ExistingIssue, JiraApi } from './jira-api.ts';

/** The key of the group's issue is stored under this name. */
const ISSUE = 'issueKey';

export const jira = defineReceiver({
  type: 'jira',
  render: renderIssue,
  async send({ jql, fields }, attempt) {
    const { config } = attempt;
    const { isFiring } = attempt.renderer;
    const api = new JiraApi(attempt);
    const issue =
      (await api.find(jql)) ?? (isFiring ? undefined : await unlisted(api, attempt.notification.receiverData));
    if (issue === undefined) {
      if (!isFiring) return { answer: 'no open issue' };
      const created = await api.create(fields);
      return remembering(created.key, created);
    }

    const transition = isFiring ? config.reopen_transition : config.resolve_transition;
    const needsTransition = issue.isDone === isFiring && transition !== '';
    const updated = await api.update(issue.key, updatedFields(config, fields)).catch(async (error: unknown) => {
      // A workflow may forbid edits in some states, which must not keep the issue in them.
      if (needsTransition && error instanceof Refusal && error.status === 400)
        await api.transition(issue.key, transition);
      throw error;
    });
    return remembering(issue.key, needsTransition ? await api.transition(issue.key, transition) : updated);
  },
});

/** A search misses an open issue that is not yet indexed, and finds nothing at all for a visitor. */
async function unlisted(api: JiraApi, receiverData: ReceiverData): Promise<ExistingIssue | undefined> {
  const key = receiverData.get(ISSUE);
  const issue = typeof key === 'string' ? await api.get(key) : undefined;
  return issue?.isDone === false ? issue : undefined;
}

function remembering(key: string, { answer }: Delivery): Delivery {
  return key === '' ? { answer } : { answer, receiverData: new Map([[ISSUE, key]]) };
}
