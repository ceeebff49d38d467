import type { NotificationDecision } from '@tandem/records';

export const T = Date.UTC(2026, 2, 1, 3, 12);
const MINUTE = 60_000;

export const SENT: NotificationDecision = {
  cluster: 'main',
  instance: 'a',
  writer: 'a-1',
  sequence: 1,
  tickMs: T,
  beganAtMs: T,
  decidedAtMs: T,
  position: 0,
  waitedMs: 0,
  groupKey: '{}:{alertname="Down"}',
  groupLabels: { alertname: 'Down' },
  receiver: 'team',
  integration: 'webhook',
  index: 0,
  outcome: 'sent',
  reason: 'first notification',
  detail: '200 OK',
  groupIntervalMs: 5 * MINUTE,
  repeatIntervalMs: 240 * MINUTE,
  lastToldAtMs: null,
  claimHolder: 'a',
  failOpen: false,
  attempts: 1,
  answers: [],
  firing: 1,
  resolved: 0,
  suppressed: 0,
  alerts: [
    {
      fingerprint: '1',
      labels: { alertname: 'Down', job: 'node' },
      resolved: false,
      silencedBy: [],
      inhibitedBy: null,
      inhibitRule: null,
    },
  ],
  alertsCut: 0,
  mutedBy: [],
  repeats: 0,
  lastRepeatMs: null,
};
