import { wait, type Component } from '@tandem/runtime/lifecycle';
import { type LaidOutLog } from '@tandem/log';
import { type Logger } from '@tandem/runtime/telemetry';

/** What the layout is watched with. */
export interface LayoutWatchOptions {
  readonly log: Pick<LaidOutLog, 'outdated'>;
  /** Called once, when another layout is in force than the log goes by. */
  readonly onOther: () => void;
  readonly logger: Logger;
}

const RETRY_MS = 1000;

/** Notices that partitions were added. */
export function layoutWatch({ log, onOther, logger }: LayoutWatchOptions): Component {
  const stopping = new AbortController();
  const watch = async (): Promise<void> => {
    try {
      if (await log.outdated(stopping.signal)) onOther();
    } catch (error) {
      if (stopping.signal.aborted) return;
      logger.warn({ error }, 'it cannot be seen whether partitions are added');
      await wait(RETRY_MS, stopping.signal);
      await watch();
    }
  };
  return {
    name: 'layout',
    start: () => void watch(),
    stop: () => stopping.abort(),
  };
}
