import { isValidTenant, TENANT_RULE } from '@tandem/records';
import { address, type ConfigOf, filePath, section, url } from '@tandem/runtime/config';
import { z } from 'zod';

const hostName = z
  .string()
  .regex(
    /^(?:\*\.)?[\w-]+(?:\.[\w-]+)*\.?$/u,
    'expected a host name without scheme or port, such as tandem.example.org or *.example.org',
  );

const origin = z
  .string()
  .refine(
    (text) => !text.includes('*') && URL.parse(text)?.origin === text,
    'expected an origin as browsers send it, such as https://karma.example.org: lower case, no path, no default port',
  );

export const webSection = section({
  listen_address: address()
    .optional()
    .describe(
      'Address to listen on, such as :9460 for all interfaces. The default is 127.0.0.1, or all interfaces if there are users, with the port of the command: up 9460, ingest 9461, dedup 9462, rollup 9463, forward 9464, console 9465.',
    ),
  senders_listen_address: address()
    .optional()
    .describe(
      'A second address, which serves only remote write, posted alerts and the health checks. The main address then redirects samples and posted alerts to it. Only processes that run ingest or alerts listen on it.',
    ),
  allowed_hosts: z
    .array(hostName)
    .optional()
    .describe(
      'Further host names under which Tandem answers, against DNS rebinding. `*.example.org` stands for all names below. If unset, foreign names pass only with users or TLS. An empty list allows all. Senders and scrapes may use any.',
    ),
  allowed_origins: z
    .array(origin)
    .optional()
    .describe(
      'Origins of other web pages that may call the alerts API, such as https://karma.example.org. Pages of any other origin can neither read nor change anything. If unset, only those that alerts.cors_origin allows may call it.',
    ),
  config_file: filePath()
    .optional()
    .describe(
      'File that configures TLS, users and headers, in the Prometheus exporter-toolkit format. It is reloaded when it changes. `tandem alerts` uses it unless --web.config.file is given.',
    ),
  steering_users: z
    .array(z.string().min(1))
    .optional()
    .describe('Users of web.config_file who may do everything. Nobody else may silence alerts, steer pairs or reload.'),
  sending_users: z
    .array(z.string().min(1))
    .optional()
    .describe(
      'Users who may only write samples, post alerts, and read /federate and /metrics. If it is set, users in neither list may only read. If unset, they may send and read. Those of ingest.credentials need not be listed.',
    ),
  open_health_checks: z
    .boolean()
    .default(true)
    .describe('Lets anybody ask /-/ready and /-/healthy without credentials. A wrong password is still refused.'),
  open_metrics: z
    .boolean()
    .default(false)
    .describe('Lets anybody read /metrics without credentials. They name tenants, clusters, rules and receivers.'),
  external_url: url()
    .optional()
    .describe(
      'External URL of Tandem, used for links in notifications. A reverse proxy must strip any path in it. `tandem alerts` uses it unless --web.external-url is given. Defaults to the hostname and port.',
    ),
  enable_lifecycle: z
    .boolean()
    .default(false)
    .describe('Enables POST /-/reload. SIGHUP always reloads the configuration.'),
}).superRefine((web, context) => {
  for (const [key, message] of roleProblems(web)) context.addIssue({ code: 'custom', path: [key], message });
});

interface Roles {
  readonly steering_users?: readonly string[] | undefined;
  readonly sending_users?: readonly string[] | undefined;
}

function roleProblems(web: Roles): readonly (readonly [key: string, message: string])[] {
  const { steering_users: steering, sending_users: sending } = web;
  if (steering === undefined) {
    return sending === undefined ? [] : [['steering_users', 'required with web.sending_users, and may be []']];
  }
  const both = (sending ?? []).filter((user) => steering.includes(user));
  return both.map((user) => ['sending_users', `${JSON.stringify(user)} is also in web.steering_users`]);
}

export type WebSection = ConfigOf<typeof webSection>;

const credential = z
  .strictObject({
    username: z.string().min(1).optional().describe('A user defined in web.config_file.'),
    bearer_token_file: filePath()
      .optional()
      .describe('File with one bearer token per line. It is reloaded when it changes.'),
    tenant: z
      .string()
      .refine(isValidTenant, `expected ${TENANT_RULE}`)
      .optional()
      .describe('Tenant of this credential. Requests whose header names another tenant get 403.'),
    any_tenant: z
      .boolean()
      .default(false)
      .describe(
        'Allows any tenant in the header, as an alternative to tenant. Use it for a gateway or to read the roll-ups of all tenants.',
      ),
  })
  .refine(({ username, bearer_token_file: file }) => (username === undefined) !== (file === undefined), {
    error: 'expected one of username and bearer_token_file',
  })
  .refine(({ tenant, any_tenant: any }) => (tenant === undefined) === any, {
    error: 'expected one of tenant and any_tenant',
  });

/** The keys of the section `ingest` that say to which tenant a request belongs. */
export const tenantKeys = {
  credentials: z
    .array(credential)
    .default([])
    .describe(
      'Credentials that may send samples and alerts and read /federate, with their tenants. One listed several times has all those tenants and defaults to the first. Without any, tenant_header is trusted from every client.',
    ),
  tenant_header: z
    .string()
    .regex(/^[A-Za-z0-9-]+$/, 'expected the name of a header')
    .default('X-Scope-OrgID')
    .describe('Header that names the tenant of a request.'),
};

export type TenantKeys = ConfigOf<z.ZodObject<typeof tenantKeys>>;
