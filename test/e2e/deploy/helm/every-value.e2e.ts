// Gives each value that the chart's schema and Tandem's configuration have a mark of its own, and looks for the marks.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { requires } from '@tandem/testing/suites';

import { everyKey } from '../../upgrade/surface.ts';
import { helm, HELM_FOLDER, type Release, render } from './chart.ts';
import { configOf, named, ofKind, workloadsOf } from './manifests.ts';

const describeWith = await requires(helm);

interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly enum?: readonly string[];
  readonly pattern?: string;
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly definitions?: Readonly<Record<string, Schema>>;
}

type Entry = readonly [path: string, value: unknown];

const SCHEMA = JSON.parse(readFileSync(join(HELM_FOLDER, 'tandem/values.schema.json'), 'utf8')) as Schema;

function resolve(schema: Schema): Schema {
  const target = schema.anyOf?.at(-1) ?? SCHEMA.definitions?.[schema.$ref?.split('/').at(-1) ?? ''];
  return target === undefined ? schema : resolve(target);
}

function leavesOf(schema: Schema, path: readonly string[]): { path: string; schema: Schema }[] {
  const { properties } = resolve(schema);
  if (properties === undefined) return [{ path: path.join('.'), schema: resolve(schema) }];
  return Object.entries(properties).flatMap(([key, inner]) => leavesOf(inner, [...path, key]));
}

/** Returns a value that fits the schema and has the mark in its text. */
function marked(schema: Schema, mark: number): unknown {
  const { type, pattern = '', items = {}, properties } = resolve(schema);
  const text = `m${mark}`;
  if (type?.includes('integer') === true) return mark;
  if (type === 'array') return [marked(items, mark)];
  if (type === 'object') return { [Object.keys(properties ?? { name: {} }).at(-1) ?? '']: text };
  const texts = [text, `${mark}Mi`, `${mark}m`, `http://${text}`, `sha256:${String(mark).padStart(64, 'f')}`];
  return texts.find((each) => new RegExp(pattern).test(each));
}

function nest(entries: readonly Entry[]): Record<string, unknown> {
  const root: Record<string, unknown> = {};
  for (const [path, value] of entries) {
    const keys = path.split('.');
    const last = keys.pop() ?? '';
    keys.reduce((parent, key) => (parent[key] ??= {}) as Record<string, unknown>, root)[last] = value;
  }
  return root;
}

// Marks rise in the schema's order, which keeps replicas below maxReplicas, and requests below limits.
const LEAVES = leavesOf(SCHEMA, [])
  .filter(({ path }) => !/^(?:config\.|mode$|global$|enabled$)/.test(path))
  .map(({ path, schema }, index) => {
    const mark = 41_000 + index;
    const choices = schema.enum ?? (schema.type === 'boolean' ? [true, false] : undefined);
    const rules = path === 'prometheusRule.file' ? `groups: [{ name: m${mark} }]` : undefined;
    return { path, mark, choices, value: choices?.[0] ?? rules ?? marked(schema, mark) };
  });

const OF_SPLIT = /^(?:ingest|dedup|rollup|forward|alerts|console|keda|podDisruptionBudget|createTopics|migration)\b/;

/** Some values exclude others, so no release has all. */
const RELEASES: readonly { example: Release['example']; has: (path: string) => boolean; more: Entry[] }[] = [
  {
    example: 'single',
    has: (path) => !OF_SPLIT.test(path) && path !== 'persistence.existingClaim',
    more: [['config.alerts.config_file', '/alertmanager.yml']],
  },
  {
    example: 'split',
    has: (path) => OF_SPLIT.test(path) || path === 'image.repository',
    more: [['config.stream.partitions', 50_000]],
  },
  { example: 'single', has: (path) => /^(?:image.repository|persistence.existingClaim)$/.test(path), more: [] },
  {
    example: 'single',
    has: (path) => /^(?:image.repository|service.loginInFront)$/.test(path),
    more: [['service.type', 'LoadBalancer']],
  },
];

function releaseOf({ example, has, more }: (typeof RELEASES)[number], ...changes: Entry[]): Release {
  const entries = LEAVES.filter(({ path }) => has(path)).map(({ path, value }): Entry => [path, value]);
  return { example, values: nest([...entries, ...more, ...changes]) };
}

/** The text of the manifests, with their Secrets decoded. */
async function textOf(release: Release): Promise<string> {
  const manifests = await render({ ...release, withHooks: true });
  const files = ofKind(manifests, 'Secret').flatMap(({ data }) => Object.values(data).map(atob));
  return JSON.stringify([manifests, files]);
}

describeWith('the Helm chart drops no value', () => {
  test('of its schema', async () => {
    const dropped = new Set(LEAVES);
    for (const release of RELEASES) {
      const text = await textOf(releaseOf(release));
      for (const leaf of [...dropped].filter(({ path }) => release.has(path))) {
        const { path, mark, choices } = leaf;
        // A switch has no mark. Its last position must change the manifests, or be refused for what it would do.
        const isUsed =
          choices === undefined
            ? text.includes(String(mark))
            : text !== (await textOf(releaseOf(release, [path, choices.at(-1)])).catch(expectRefusal));
        if (isUsed) dropped.delete(leaf);
      }
    }
    expect(LEAVES.length).toBeGreaterThan(150);
    expect([...dropped].map(({ path }) => path)).toEqual([]);
  });

  test.each(['single', 'split'] as const)('of tandem.yaml in mode %s', async (example) => {
    const reference = everyKey().text;
    const valid: Record<string, unknown> = {
      'stream.driver': 'kafka',
      'stream.partitions': 9,
      'lease.driver': 'redis',
    };
    const entries = [...reference.matchAll(/^\| `(\w+\.[\w.]*\w)([^`]*)` \| (list)?/gm)]
      .map(([, key = '', rest, list]): Entry => [key, valid[key] ?? (rest === '' && !list ? `/${key}` : [`/${key}`])])
      // The chart refuses these.
      .filter(([key]) => !/^(?:storage\.path|web\.\w*listen_address)$/.test(key))
      .filter(([key], _, all) => !all.some(([other]) => other.startsWith(`${key}.`)));
    expect(entries.length).toBeGreaterThan(100);
    const wanted = entries.map(allowingMoreItems);
    expect(configOf(await render({ example, values: { config: nest(entries) } }))).toMatchObject(nest(wanted));
  });

  test('under a key that it also sets, but for the labels that it selects pods by', async () => {
    const labels = { 'app.kubernetes.io/instance': 'own', 'app.kubernetes.io/version': 'own' };
    const endpoint = { port: 'proxy', path: '/proxy/metrics' };
    const annotations = { 'kubectl.kubernetes.io/default-container': 'proxy', 'prometheus.io/port': '1' };
    const manifests = await render({
      values: {
        pod: { labels, annotations },
        scrapeAnnotations: true,
        serviceMonitor: { enabled: true, labels, endpoint },
        prometheusRule: { file: 'groups: [{ name: a }]', labels },
      },
    });
    expect(ofKind(manifests, 'PrometheusRule', 'ServiceMonitor')).toMatchObject([
      { metadata: { labels } },
      { metadata: { labels }, spec: { endpoints: [endpoint] } },
    ]);
    expect(named(workloadsOf(manifests), 'tandem').spec.template.metadata).toMatchObject({
      labels: { ...labels, 'app.kubernetes.io/instance': 'tandem' },
      annotations,
    });
  });

  test('with which a service turns off a setting of all pods', async () => {
    const off = { tolerations: [], priorityClassName: '', containerSecurityContext: { readOnlyRootFilesystem: false } };
    const values = { pod: { tolerations: [{ operator: 'Exists' }], priorityClassName: 'high' }, dedup: { pod: off } };
    const { spec } = named(workloadsOf(await render({ example: 'split', values })), 'tandem-dedup').spec.template;
    expect(spec).not.toHaveProperty('tolerations');
    expect(spec).not.toHaveProperty('priorityClassName');
    expect(spec.containers[0]).toHaveProperty('securityContext.readOnlyRootFilesystem', false);
  });
});

function expectRefusal(error: unknown): undefined {
  expect(String(error)).toMatch(/these values would be ignored|without a login/u);
}

/** The chart adds items of its own to some lists. */
function allowingMoreItems([key, value]: Entry): Entry {
  const items = expect.arrayContaining([value].flat());
  return [key, Array.isArray(value) ? items : value];
}
