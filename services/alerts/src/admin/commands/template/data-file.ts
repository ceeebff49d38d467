import { CommandExit } from '@tandem/admin/command-exit';
import type { TemplateData } from '@tandem/alertmanager/templates';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';
import { z } from 'zod';

const ZERO_TIME = '0001-01-01T00:00:00Z';

const text = z.string().default('');
const pairs = z
  .record(z.string(), z.string())
  .default({})
  .transform((record) => new Map(Object.entries(record)));
const time = z.iso
  .datetime({ offset: true, error: 'expected an RFC 3339 time' })
  .default(ZERO_TIME)
  .transform((written) => Date.parse(written));

const alert = goStruct({
  status: text,
  labels: pairs,
  annotations: pairs,
  startsAt: time,
  endsAt: time,
  generatorURL: text,
  fingerprint: text,
}).transform(({ startsAt, endsAt, generatorURL, ...rest }) => ({
  ...rest,
  startsAtMs: startsAt,
  endsAtMs: endsAt,
  generatorUrl: generatorURL,
}));

const data = goStruct({
  receiver: text,
  status: text,
  alerts: z.array(alert).default([]),
  notification_reason: text,
  groupLabels: pairs,
  commonLabels: pairs,
  commonAnnotations: pairs,
  routeLabels: pairs,
  externalURL: text,
}).transform(({ notification_reason: notificationReason, externalURL, ...rest }) => ({
  ...rest,
  notificationReason,
  externalUrl: externalURL,
}));

/** Reads `--template.data`. Missing fields stay empty, as in amtool. @throws {CommandExit} 1 if it is invalid */
export function readDataFile(file: string): TemplateData {
  try {
    // A file may hold any status, which templates only print and compare.
    return data.parse(JSON.parse(readTextFile(file))) as TemplateData;
  } catch (error) {
    const problems =
      error instanceof z.ZodError
        ? error.issues.map(({ path, message }) =>
            path.length === 0 ? message : `${z.core.toDotPath(path)}: ${message}`,
          )
        : [describeError(error)];
    throw CommandExit.failed(problems.map((problem) => `tandem: ${file}: ${problem}`).join('\n'));
  }
}

/** Like Go's JSON decoder, it matches keys in any case, and ignores nulls and unknown keys. */
function goStruct<Shape extends z.ZodRawShape>(shape: Shape): z.ZodType<z.output<z.ZodObject<Shape>>> {
  const names = new Map(Object.keys(shape).map((name) => [name.toLowerCase(), name]));
  return z.preprocess((value) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
    const entries: [string, unknown][] = Object.entries(value);
    return Object.fromEntries(
      entries.map(([key, member]) => [names.get(key.toLowerCase()) ?? key, member ?? undefined]),
    );
  }, z.object(shape));
}
