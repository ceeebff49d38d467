import { Refused } from '@tandem/admin/refused';
import { parseMatchers, patternSizeProblem, TENANT_LABEL } from '@tandem/alertmanager';
import type { Label, Matcher } from '@tandem/prometheus/series';

export interface WhyQuestion {
  readonly name: string;
  /** Labels that the alert has in its rule or in a notification. */
  readonly labels: readonly Label[];
  /** The id in the link of a notification. */
  readonly id: string | undefined;
  readonly tenant: string;
  /** Unix ms. */
  readonly atMs: number;
}

/**
 * Reads an alert's name and labels. The labels may hold the name and the tenant, as those of a notification do.
 *
 * @throws {Refused}
 */
export function readAlert(
  name: string,
  texts: readonly string[],
): Pick<WhyQuestion, 'name' | 'labels'> & { readonly tenant: string | undefined } {
  const labels = texts.filter((text) => text.trim() !== '').flatMap(labelsIn);
  const valueOf = (wanted: string): string | undefined => labels.find((label) => label.name === wanted)?.value;
  const alertname = name || valueOf('alertname');
  if (alertname === undefined) throw new Refused(400, 'cannot answer: name the alert, such as TargetDown');
  return { name: alertname, labels, tenant: valueOf(TENANT_LABEL) };
}

export function equalTo(label: Label): Matcher {
  return { ...label, type: '=', matches: (value) => value === label.value };
}

function labelsIn(text: string): readonly Label[] {
  const parsed = patternSizeProblem([text]) === undefined ? parseMatchers(text, 'default') : undefined;
  if (parsed?.ok === true && parsed.value.matchers.every(({ type }) => type === '='))
    return parsed.value.matchers.map(({ name, value }) => ({ name, value }));
  throw new Refused(400, 'cannot read the labels: write them like instance="a", job="node", without patterns');
}
