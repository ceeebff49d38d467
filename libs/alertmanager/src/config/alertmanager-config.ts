import { always, type Decoding, list, omitEmpty, optionalStruct, struct, type StructOf, texts } from '@tandem/go/yaml';

import { addTrailingSlashes, inheritAll } from './inherit.ts';
import { receiver, type ReceiverConfig } from './receivers/receiver.ts';
import { eventRecorder } from './schema/event-recorder.ts';
import { checkGlobal, globalConfig, type GlobalConfig } from './schema/global.ts';
import { muteIntervals, namedIntervals, type NamedIntervalsConfig } from './schema/intervals.ts';
import { inhibitRule, type InhibitRuleConfig, route, type RouteConfig } from './schema/route.ts';
import { tracing } from './schema/tracing.ts';

const fields = {
  global: omitEmpty(optionalStruct(globalConfig)),
  route: omitEmpty(optionalStruct(route)),
  inhibit_rules: omitEmpty(list<InhibitRuleConfig>(inhibitRule)),
  receivers: omitEmpty(list<ReceiverConfig>(receiver)),
  templates: always(texts),
  mute_time_intervals: omitEmpty(list<NamedIntervalsConfig>(muteIntervals)),
  time_intervals: omitEmpty(list<NamedIntervalsConfig>(namedIntervals)),
  tracing: omitEmpty(tracing),
  event_recorder: omitEmpty(eventRecorder),
};

type ConfigFile = StructOf<typeof fields>;

/**
 * The effective configuration, with defaults applied and `global` inherited by the receivers. Keys match the file.
 * Durations are in ms and secrets are `SecretText`.
 */
export interface AlertmanagerConfig extends ConfigFile {
  readonly global: GlobalConfig;
  readonly route: RouteConfig;
}

/** The schema of the whole file. */
export const configFile = struct({
  name: 'the configuration',
  fields,
  finish: (value, _refuse, decoding) => resolveAndValidate(value, decoding),
});

function resolveAndValidate(value: ConfigFile, decoding: Decoding): ConfigFile {
  const raw = value.global ?? globalConfig.initial();
  checkGlobal(raw, (message, key) => decoding.fail(decoding.positionOf(raw, key), message));
  const global = addTrailingSlashes(raw, value.receivers);
  const receivers = inheritAll(value.receivers, {
    global,
    reportMissing: (integration, message, key) => decoding.fail(decoding.positionOf(integration, key), message),
  });
  checkRouting(value, decoding);
  return { ...value, global, receivers };
}

/** Rejects duplicate names, undefined names and a root route that does not match every alert. */
function checkRouting(file: ConfigFile, decoding: Decoding): void {
  const receivers = uniqueNames(file.receivers, 'notification config name', decoding);
  const { mute_time_intervals: mute, time_intervals: others } = file;
  const muting = uniqueNames(mute, 'mute time interval', decoding);
  const intervals = uniqueNames(others, 'time interval', decoding, muting);
  const root = file.route;
  if (root === undefined) {
    decoding.fail({ line: 1, column: 1 }, 'no routes provided');
    return;
  }
  checkRoot(root, decoding);
  checkNames(root, receivers, intervals, decoding);
}

function uniqueNames(
  named: readonly { readonly name: string }[],
  kind: string,
  decoding: Decoding,
  usedNames: ReadonlySet<string> = new Set(),
): ReadonlySet<string> {
  const names = new Set(usedNames);
  for (const interval of named) {
    if (names.has(interval.name))
      decoding.fail(decoding.positionOf(interval, 'name'), `${kind} "${interval.name}" is not unique`);
    names.add(interval.name);
  }
  return names;
}

function checkRoot(root: RouteConfig, decoding: Decoding): void {
  const refuse = (key: keyof RouteConfig, message: string): void => {
    decoding.fail(decoding.positionOf(root, key), message);
  };
  if (root.receiver === '') refuse('receiver', 'root route must specify a default receiver');
  for (const key of ['match', 'match_re'] as const) {
    if (root[key].size > 0) refuse(key, 'root route must not have any matchers');
  }
  if (root.matchers.length > 0) refuse('matchers', 'root route must not have any matchers');
  if (root.mute_time_intervals.length > 0) {
    refuse('mute_time_intervals', 'root route must not have any mute time intervals');
  }
  if (root.active_time_intervals.length > 0) {
    refuse('active_time_intervals', 'root route must not have any active time intervals');
  }
  if (root.continue) refuse('continue', 'cannot have continue in root route');
}

function checkNames(
  route: RouteConfig,
  receivers: ReadonlySet<string>,
  intervals: ReadonlySet<string>,
  decoding: Decoding,
): void {
  for (const child of route.routes) checkNames(child, receivers, intervals, decoding);
  if (route.receiver !== '' && !receivers.has(route.receiver)) {
    const message = `undefined receiver "${route.receiver}" used in route`;
    decoding.fail(decoding.positionOf(route, 'receiver'), message);
  }
  for (const key of ['active_time_intervals', 'mute_time_intervals'] as const) {
    for (const name of route[key].filter((candidate) => !intervals.has(candidate))) {
      decoding.fail(decoding.positionOf(route, key), `undefined time interval "${name}" used in route`);
    }
  }
}
