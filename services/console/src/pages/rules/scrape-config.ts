import type { FederationPreview } from '@tandem/api/rules';

/** Writes the part of prometheus.yml that scrapes a preview's series. `page` is the console's own address. */
export function scrapeConfig(
  { tenant, tenantHeader, needsCredentials, target }: FederationPreview,
  match: readonly string[],
  page: string,
): string {
  const { protocol, host, pathname } = new URL('federate', target ?? page);
  return [
    'scrape_configs:',
    '  - job_name: tandem',
    '    honor_labels: true',
    ...(protocol === 'https:' ? ['    scheme: https'] : []),
    `    metrics_path: ${quote(pathname)}`,
    '    params:',
    "      'match[]':",
    ...match.map((selector) => `        - ${quote(selector)}`),
    ...(tenantHeader === null ? [] : ['    http_headers:', `      ${tenantHeader}: { values: [${quote(tenant)}] }`]),
    ...(needsCredentials ? ['    basic_auth: { username: USER, password_file: FILE }'] : []),
    '    static_configs:',
    `      - targets: [${quote(host)}]`,
  ].join('\n');
}

/** Single quotes keep a selector readable, but cannot hold control characters. */
function quote(text: string): string {
  return /\p{Cc}/u.test(text) ? JSON.stringify(text) : `'${text.replaceAll("'", "''")}'`;
}
