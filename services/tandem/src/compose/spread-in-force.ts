import { isDeepStrictEqual } from 'node:util';

import { type LogLayout } from '@tandem/log';
import { type Logger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../config/schema.ts';

/** A configuration whose list of spread clusters becomes the one in force. */
export interface FollowingConfig {
  /** Services look at the list when they have found the log: by then it is the one in force. */
  readonly config: TandemConfig;
  readonly onLayout: (layout: LogLayout) => void;
}

/** Lets a process go by the list of spread clusters that is in the log, where there is one: instances cannot differ. */
export function followSpread(configured: TandemConfig, logger: Logger): FollowingConfig {
  const spread = [...configured.stream.spread];
  return {
    config: { ...configured, stream: { ...configured.stream, spread } },
    onLayout: ({ spread: inForce }) => {
      if (inForce === undefined || isDeepStrictEqual(inForce, spread)) return;
      const message =
        'stream.spread is not the list in force, by which this process goes: "tandem topics renew" changes that';
      logger.warn({ in_force: JSON.stringify(inForce) }, message);
      spread.splice(0, spread.length, ...inForce);
    },
  };
}
