import { createHash } from 'node:crypto';

import { z } from 'zod';

import type { ElectionSettings } from '../election/settings.ts';
import { DEFAULT_FILL_SETTINGS } from './output-settings.ts';
import type { DecisionSettings } from './settings.ts';

/** The serialized form of the decision settings. */
interface SettingsDocument {
  readonly json: string;
  readonly hash: string;
}

const ms = (): z.ZodInt => z.int().min(0);

const learnedShape = z.object({ leastMs: ms(), mostMs: ms() }).nullable();

const handoverShape = z.object({
  enabled: z.boolean(),
  margin: z.number(),
  evaluations: z.int().min(1),
  coolDownMs: ms(),
});

const electionShape = {
  updateTimeoutMs: ms(),
  updateTimeoutJitterMs: ms(),
  failoverTimeoutMs: ms(),
  failoverSampleTimeoutMs: ms(),
  maxClusters: ms(),
  idleTimeoutMs: ms(),
  forgetAfterMs: ms(),
  learned: learnedShape,
  maxReplicas: z.int().min(1),
  handover: handoverShape,
} satisfies Record<keyof ElectionSettings, z.ZodType>;

const overrideShape = z.object({
  tenant: z.string(),
  cluster: z.string().exactOptional(),
  settings: z.object({
    failoverTimeoutMs: ms().exactOptional(),
    failoverSampleTimeoutMs: ms().exactOptional(),
    learned: learnedShape.exactOptional(),
    handover: handoverShape.exactOptional(),
    maxClusters: ms().exactOptional(),
  }),
});

const fillShape = z.object({ enabled: z.boolean() });

const fillOverrideShape = z.object({
  tenant: z.string(),
  cluster: z.string().exactOptional(),
  settings: z.object({ enabled: z.boolean().exactOptional() }),
});

const outOfOrderRule = z.enum(['drop', 'pass']);

const outOfOrderShape = z.object({
  rule: outOfOrderRule,
  overrides: z.array(z.object({ tenant: z.string(), cluster: z.string().exactOptional(), rule: outOfOrderRule })),
});

/** Unknown keys are ignored, because `commands` keeps past settings as they were written. */
const documentShape = z.object({
  elections: z.object(electionShape),
  overrides: z.array(overrideShape),
  replicaLabel: z.string().min(1),
  fill: fillShape,
  fillOverrides: z.array(fillOverrideShape),
  outOfOrder: outOfOrderShape,
} satisfies Record<keyof DecisionSettings, z.ZodType>);

/** Serializes the decision settings. Equal settings give identical bytes. */
export function settingsDocument(settings: DecisionSettings): SettingsDocument {
  const {
    elections,
    overrides = [],
    replicaLabel,
    fill = DEFAULT_FILL_SETTINGS,
    fillOverrides = [],
    outOfOrder,
  } = settings;
  const decisions: Required<DecisionSettings> = { elections, overrides, replicaLabel, fill, fillOverrides, outOfOrder };
  const json = JSON.stringify(sorted(decisions));
  return { json, hash: createHash('sha256').update(json).digest('hex').slice(0, 16) };
}

/** Parses a settings document, or returns an error message. */
export function readSettings(json: string): DecisionSettings | string {
  let raw: unknown;
  try {
    raw = JSON.parse(json);
  } catch {
    return 'the settings are not valid JSON';
  }
  const parsed = documentShape.safeParse(raw);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const where = issue === undefined || issue.path.length === 0 ? '' : `${issue.path.join('.')}: `;
  return `the settings cannot be applied: ${where}${issue?.message ?? 'not understood'}`;
}

/** Sorts object keys recursively. */
function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, item]) => [key, sorted(item)]));
}
