import type { Integration, Notification, SendOutcome } from '@tandem/alertmanager';

import { createIntegrations, type Environment, type Integrations } from '../../src/receivers/index.ts';
import { notification, webhookConfig } from './fixtures.ts';

const made: Integrations[] = [];

/** Creates the only webhook of a configuration. `closeAll` closes it. */
export function webhook(written: string, environment: Environment = {}, now: () => number = Date.now): Integration {
  const options = { externalUrl: 'http://am.example', version: '0.34.0', environment, now };
  const integrations = createIntegrations(webhookConfig(written), options);
  made.push(integrations);
  const [integration] = integrations.byReceiver.get('ops') ?? [];
  if (integration === undefined) throw new Error('no webhook');
  return integration;
}

export function send(
  integration: Integration,
  signal: AbortSignal = new AbortController().signal,
  own: Partial<Notification> = {},
): Promise<SendOutcome> {
  return integration.send(notification(own), signal);
}

/** Sends one notification through a new webhook. */
export function sendBy(written: string, environment?: Environment): Promise<SendOutcome> {
  return send(webhook(written, environment));
}

export async function closeAll(): Promise<void> {
  await Promise.all(made.splice(0).map((integrations) => integrations.close()));
}
