import type { FailureReason } from '@tandem/alertmanager';
import type { IntegrationKey } from '@tandem/alertmanager/config';

/** `slack` for `slack_configs`, and so on. */
export type TypeName = IntegrationKey extends `${infer Name}_configs` ? Name : never;

/** How a service reports an error in the body of a response whose status is 2xx. */
export interface BodyRules {
  /** The service's name in messages. */
  readonly name: string;
  /** Matches a body that reports an error. Its first group, if any, is the status that the error stands for. */
  readonly errorText?: RegExp;
  /** A member of a JSON object, and the values with which it reports success. `undefined` lets it be absent. */
  readonly success?: { readonly member: string; readonly values: readonly unknown[] };
  /** Makes a body that is not a JSON object a temporary failure. Otherwise it counts as success. */
  readonly requiresJson?: boolean;
  /** The only body that reports success in a response whose content type is not JSON. */
  readonly successText?: string;
  /** The member that names the error. A number from 400 to 599 is the status that the error stands for. */
  readonly codeMember?: string;
  /** The statuses that other codes stand for. */
  readonly statuses?: Readonly<Record<string, number>>;
  /** For an error that stands for no status. Default `clientError`, as Alertmanager counts most of them. */
  readonly reason?: FailureReason;
  /** Keeps a body that cannot be parsed out of messages, because it may hold a token that we have not seen yet. */
  readonly isSecret?: boolean;
}

/** What a service accepts and how it answers. */
export interface Vendor {
  /** The limits of single fields, in code points. */
  readonly characters?: Readonly<Record<string, number>>;
  /** Limits in bytes of UTF-8, which the type applies itself. */
  readonly bytes?: Readonly<Record<string, number>>;
  /** The limit of the whole message as JSON. Its longest texts are cut to fit. */
  readonly maxJsonBytes?: number;
  /** Whether the service embeds that JSON as a string in a message of its own, so that its escapes count too. */
  readonly embedsJson?: boolean;
  /** Whether a message that is refused with 413 is sent again at half its size. People read it, so a part is of use. */
  readonly halvesAfter413?: boolean;
  /** By default 429 and 5xx are retried. With `5xx`, a 429 is retried only if it names a waiting time. */
  readonly retries?: '5xx' | 'all';
  /** The shortest pause before a retry. */
  readonly minPauseMs?: number;
  /** The path of a JSON member with a rate limit's waiting time. It takes precedence over `Retry-After`. */
  readonly waitMember?: readonly string[];
  /** A header with a rate limit's waiting time, for responses without `Retry-After`. */
  readonly waitHeader?: string;
  readonly body?: BodyRules;
}

/**
 * Teams allows 28,672 bytes for its own message around the card, and has counted a request of 24,453 bytes as 28,897. A
 * workflow answers 202 before that, and a connector answers 200 even when it throttles.
 */
const TEAMS = {
  maxJsonBytes: 24_000,
  embedsJson: true,
  halvesAfter413: true,
  body: {
    name: 'Teams',
    errorText: /Teams endpoint returned HTTP error (\d{3})|^Webhook message delivery failed(?!.*HTTP error \d{3})/su,
  },
} as const;

/** The table of types in docs/reference/receivers.md shows these rows, and a test compares the two. */
export const VENDORS = {
  discord: {
    characters: { title: 256, message: 4096, content: 2000 },
    halvesAfter413: true,
    waitMember: ['retry_after'],
  },
  email: {},
  incidentio: { maxJsonBytes: 524_288, waitMember: ['rate_limit', 'retry_after'] },
  jira: { characters: { summary: 255, description: 32_767 } },
  kafka: {},
  // Attachments are stored in a post's properties, which take 760,000 characters.
  mattermost: {
    characters: { text: 16_383 },
    maxJsonBytes: 760_000,
    halvesAfter413: true,
    waitHeader: 'x-ratelimit-reset',
  },
  msteams: TEAMS,
  msteamsv2: TEAMS,
  opsgenie: {
    characters: { message: 130, description: 15_000, note: 25_000, entity: 512, source: 100 },
    bytes: { details: 8000 },
  },
  pagerduty: { characters: { description: 1024 }, bytes: { event: 512_000 } },
  // A 429 means that the month's messages are used up, and Pushover asks clients not to repeat such a request.
  pushover: {
    characters: { title: 250, message: 1024, url: 512, url_title: 100 },
    retries: '5xx',
    minPauseMs: 5000,
    body: { name: 'Pushover', success: { member: 'status', values: [1, undefined] } },
  },
  rocketchat: {
    characters: { title: 1024, message_text: 5000 },
    halvesAfter413: true,
    waitHeader: 'x-ratelimit-reset',
    body: {
      name: 'Rocket.Chat',
      success: { member: 'success', values: [true] },
      requiresJson: true,
      codeMember: 'errorType',
      statuses: { 'error-too-many-requests': 429 },
    },
  },
  slack: {
    characters: { title: 1024, text: 40_000, message_text: 40_000, edited_message_text: 4000 },
    halvesAfter413: true,
    body: {
      name: 'Slack',
      success: { member: 'ok', values: [true] },
      requiresJson: true,
      successText: 'ok',
      codeMember: 'error',
      statuses: {
        ratelimited: 429,
        rate_limited: 429,
        msg_too_long: 413,
        internal_error: 500,
        fatal_error: 500,
        service_unavailable: 503,
      },
    },
  },
  // Attributes count towards the limit of the message.
  sns: { characters: { subject: 99 }, bytes: { message: 262_144, sms: 1600 } },
  telegram: {
    characters: { message: 4096 },
    bytes: { html: 32_768 },
    retries: 'all',
    waitMember: ['parameters', 'retry_after'],
    body: {
      name: 'Telegram',
      success: { member: 'ok', values: [true] },
      requiresJson: true,
      codeMember: 'error_code',
      reason: 'other',
    },
  },
  victorops: {
    characters: { state_message: 20_480 },
    body: { name: 'VictorOps', success: { member: 'result', values: ['success', undefined] } },
  },
  webex: { bytes: { message: 7439 }, halvesAfter413: true },
  webhook: {},
  wechat: {
    bytes: { message: 2048 },
    retries: 'all',
    body: {
      name: 'WeChat',
      success: { member: 'errcode', values: [0, undefined] },
      requiresJson: true,
      codeMember: 'errcode',
      // These mean that the system is busy, that calls are too frequent, and that too many run at once.
      statuses: { '-1': 503, 45009: 429, 45033: 429 },
      reason: 'other',
      isSecret: true,
    },
  },
} as const satisfies Record<TypeName, Vendor>;
