import { isValidTenant, TENANT_RULE } from '@tandem/records';
import { type ConfigOf, duration, filePath, section } from '@tandem/runtime/config';
import { z } from 'zod';

const LIMITS = {
  max_rules: z.int().min(1).describe('Maximum rules of a tenant, in all its files and resources.'),
  max_series: z
    .int()
    .min(1)
    .describe(
      'Maximum series that one selector of a tenant’s rule may have in a partition. Beyond it, the rule fails.',
    ),
  max_results: z
    .int()
    .min(1)
    .describe('Maximum series or alerts of one rule of a tenant. Beyond it, the rule fails, as with a group’s limit.'),
  min_interval: duration({ min: '1s', max: '1h' }).describe(
    'Shortest interval of a tenant’s groups, and shortest step of its subqueries.',
  ),
};

const tenantEntry = z.strictObject({
  tenant: z
    .string()
    .refine(isValidTenant, `expected a tenant: ${TENANT_RULE}`)
    .describe('The tenant whose series these rules see.'),
  rule_files: z
    .array(filePath())
    .default([])
    .describe('Its rule files, which are read again whenever they change. The wildcards * and ? are supported.'),
  per_cluster: z.boolean().default(false).describe('Whether these files run separately for each cluster.'),
  max_rules: LIMITS.max_rules.optional().describe('Replaces rollup.tenant_limits.max_rules.'),
  max_series: LIMITS.max_series.optional().describe('Replaces rollup.tenant_limits.max_series.'),
  max_results: LIMITS.max_results.optional().describe('Replaces rollup.tenant_limits.max_results.'),
  min_interval: LIMITS.min_interval.optional().describe('Replaces rollup.tenant_limits.min_interval.'),
});

// Other characters would change the meaning of the text that the API server gets.
const labelKey = z.string().regex(/^(?:[a-z\d.-]+\/)?[\w.-]+$/u, 'expected the name of a Kubernetes label');
const labelValue = z.string().regex(/^[\w.-]*$/u, 'expected the value of a Kubernetes label');

const requirement = z
  .strictObject({
    key: labelKey.describe('The name of a label.'),
    operator: z.enum(['In', 'NotIn', 'Exists', 'DoesNotExist']).describe('What must hold for that label.'),
    values: z.array(labelValue).default([]).describe('The values for In and NotIn.'),
  })
  .refine(({ operator, values }) => operator.endsWith('In') === values.length > 0, {
    error: 'In and NotIn need values, and Exists and DoesNotExist take none',
    path: ['values'],
  });

const labelSelector = z.strictObject({
  matchLabels: z.record(labelKey, labelValue).default({}),
  matchExpressions: z.array(requirement).default([]).describe('Further conditions, all of which must hold.'),
});

/** The reference lists only the innermost keys, so one of those says what the selector is for. */
function selectorOf(description: string): z.ZodOptional<typeof labelSelector> {
  return labelSelector.extend({ matchLabels: labelSelector.shape.matchLabels.describe(description) }).optional();
}

const kubernetesSection = section({
  rule_selector: selectorOf(
    'Labels of the PrometheusRule resources to run, as in the Prometheus Operator’s ruleSelector. An empty rule_selector selects all. Without one, Kubernetes is not used.',
  ),
  rule_namespace_selector: selectorOf(
    'Labels of their namespaces, as in ruleNamespaceSelector. An empty rule_namespace_selector selects all. Without one, only Tandem’s own namespace is read.',
  ),
  kubeconfig_file: filePath()
    .optional()
    .describe('Kubeconfig for a Tandem outside the cluster. By default, the pod’s service account is used.'),
  tenant_label: labelKey
    .optional()
    .describe('Label whose value is the tenant of a resource. Resources without it run for all tenants.'),
  namespace_tenants: z
    .boolean()
    .default(false)
    .describe(
      'Whether a resource outside Tandem’s own namespace belongs to the tenant with the name of its namespace, whatever its labels say.',
    ),
  per_cluster: z
    .array(z.string().min(1))
    .default([])
    .describe(
      'Resources whose rules run separately for each cluster, as namespace/name. The wildcards * and ? are supported.',
    ),
});

/** The keys of the section `rollup` that are about rule sets. */
export const ruleSetKeys = {
  tenants: z
    .array(tenantEntry)
    .default([])
    .describe(
      'Rule files and limits of single tenants. A broken file keeps its last good version, and stops no other.',
    ),
  tenant_limits: section({
    max_rules: LIMITS.max_rules.default(500),
    max_series: LIMITS.max_series.default(100_000),
    max_results: LIMITS.max_results.default(10_000),
    min_interval: LIMITS.min_interval.prefault('10s'),
  }),
  kubernetes: kubernetesSection,
};

export type LabelSelector = ConfigOf<typeof labelSelector>;
export type KubernetesConfig = ConfigOf<typeof kubernetesSection>;
export type TenantEntry = ConfigOf<typeof tenantEntry>;
export type TenantLimits = ConfigOf<typeof ruleSetKeys.tenant_limits>;
export type RuleSetKeys = ConfigOf<z.ZodObject<typeof ruleSetKeys>>;
