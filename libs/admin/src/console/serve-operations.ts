import { z } from 'zod';

import type { AdminContext } from '../context.ts';
import { readArguments } from '../operation/arguments.ts';
import { type Answer, type Operation, routeName } from '../operation/operation.ts';
import { nameOf } from '../operation/parameters.ts';
import { Refused } from '../refused.ts';
import { atOnce } from './at-once.ts';
import type { Caller } from './handlers.ts';
import { limitedLog } from './limited-log.ts';

/** Each reads the log on the thread that also takes samples. */
const MAX_READING = 2;
const MAX_STEERING = 8;
const BUSY = 'other operations are running, so try again in a moment';

const BODY = z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.array(z.string())]));

type Handler<Input> = (input: Input, caller: Caller) => Promise<Pick<Answer, 'result' | 'notes'>>;

interface OperationHandlers {
  readonly views: Record<string, Handler<URLSearchParams>>;
  readonly actions: Record<string, Handler<unknown>>;
}

/** Serves each operation that reads as a view, and each that steers as an action. */
export function serveOperations<Config>(
  operations: readonly Operation<Config, never>[],
  { log, config, stopping, now }: Pick<AdminContext<Config>, 'log' | 'config' | 'stopping' | 'now'>,
): OperationHandlers {
  const reading = atOnce(MAX_READING, BUSY);
  const steering = atOnce(MAX_STEERING, BUSY);
  const nameIn = ({ user, request }: Caller): string => `${user ?? 'anonymous'}@${request.remoteAddress} (API)`;
  const handlers: OperationHandlers = { views: {}, actions: {} };
  for (const operation of operations) {
    if (operation.role === 'read') {
      handlers.views[routeName(operation)] = async (query, caller) => {
        const args = argumentsIn([...query], operation, now());
        const site = { log: limitedLog(log, [caller.request.signal, stopping]), config: config(), by: nameIn(caller) };
        return responseOf(await reading(async () => (await operation.load())(args, site)));
      };
    } else if (operation.role === 'steer') {
      handlers.actions[routeName(operation)] = async (body, caller) => {
        const args = argumentsIn(Object.entries(BODY.parse(body)), operation, now());
        const site = { log, config: config(), by: nameIn(caller) };
        return responseOf(await steering(async () => (await operation.load())(args, site)));
      };
    }
  }
  return handlers;
}

function argumentsIn(
  given: readonly (readonly [name: string, value: z.infer<typeof BODY>[string]])[],
  { parameters }: Pick<Operation, 'parameters'>,
  nowMs: number,
): never {
  const names = Object.values(parameters).map(nameOf);
  const [unknown] = given.find(([name]) => !names.includes(name)) ?? [];
  if (unknown !== undefined) {
    throw new Refused(400, `unknown parameter ${JSON.stringify(unknown)}: expected ${names.join(', ') || 'none'}`);
  }
  return readArguments(parameters, {
    textsOf: (parameter) => given.flatMap(([name, value]) => (name === nameOf(parameter) ? value : [])).map(String),
    onRepeated: (name) => {
      throw new Refused(400, `${name}: expected one value, got several`);
    },
    nowMs,
  }) as never;
}

function responseOf({ result, text, notes = [], exitCode = 0 }: Answer): Pick<Answer, 'result' | 'notes'> {
  if (exitCode !== 0) throw new Refused(409, [text, ...notes].join('\n'));
  return { result, notes };
}
