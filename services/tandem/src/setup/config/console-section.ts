import { exclusive, section, url } from '@tandem/runtime/config';
import { httpKeys } from '@tandem/runtime/http-config';
import { z } from 'zod';

const { basic_auth, authorization, tls_config, timeout } = httpKeys;

/** Says what the console allows, and how it reaches an alerts service in another process. */
export const consoleSection = section({
  mode: z
    .enum(['full', 'read-only', 'disabled'])
    .optional()
    .describe('What the console allows. If unset, it is `full`.'),
  alerts_url: url()
    .optional()
    .describe(
      'URL of the alerts service, with its route prefix. If unset, the console uses the service in its own process, or else a live instance that it finds through the log. The settings in alerts_client apply only to this URL.',
    ),
  alerts_client: section({ basic_auth, authorization, tls_config, timeout }).check(
    exclusive('basic_auth', 'authorization'),
  ),
});
