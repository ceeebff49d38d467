import type { Attempt } from '../common/attempt.ts';
import { type ConfigOf, defineReceiver, type Delivery } from '../common/receiver-type.ts';
import { jsonObject, Refusal } from '../common/response.ts';
import { renderMessage } from './message.ts';

const UPDATE_URL = 'https://slack.com/api/chat.update';
/** The driver repeats such a request with a shorter message. */
const TOO_LARGE = 413;

/** The group's first message is stored under Alertmanager's keys, so that threads continue after an import. */
const TIMESTAMP = 'threadTs';
const CHANNEL = 'channelId';

export const slack = defineReceiver({
  type: 'slack',
  // Alertmanager sends such messages, so configurations in use can have templates that fail.
  toleratesTemplateErrors: true,
  render: renderMessage,
  async send(message, attempt) {
    const { update_message: updates, post_updates_to_thread: replies } = attempt.config;
    const url = attempt.secret('api_url');
    if (!updates && !replies) return { answer: (await post(attempt, url, message)).answer };

    const { receiverData } = attempt.notification;
    const ts = receiverData.get(TIMESTAMP);
    const channel = receiverData.get(CHANNEL);
    if (ts === undefined || channel === undefined) return post(attempt, url, message);

    try {
      // The edit goes first, because a retry can repeat it without harm.
      let answer = '';
      if (updates) ({ answer } = await post(attempt, UPDATE_URL, { ...message, channel, ts }));
      if (replies) ({ answer } = await post(attempt, url, { ...message, channel, thread_ts: ts }));
      return { answer };
    } catch (error) {
      // Otherwise a first message that is deleted, locked or too old to edit would silence its group.
      const isFinal = error instanceof Refusal && error.outcome === 'failed' && error.status !== TOO_LARGE;
      if (isFinal) return post(attempt, url, message);
      throw error;
    }
  },
});

/** Only the Web API answers with the id of the message. */
async function post(attempt: Attempt<ConfigOf<'slack'>>, url: string, json: object): Promise<Delivery> {
  const response = await attempt.request({ url, json });
  const { answer } = response;
  const { ts, channel } = jsonObject(response) ?? {};
  if (typeof ts !== 'string' || typeof channel !== 'string' || ts === '' || channel === '') return { answer };
  return { answer, receiverData: new Map(Object.entries({ [TIMESTAMP]: ts, [CHANNEL]: channel })) };
}
