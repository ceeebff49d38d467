import { LogError } from '@tandem/log';

import type { DrainOptions } from './drain.ts';
import { holdingLayout } from './hold-layout.ts';
import { outlasting } from './outlasting.ts';
import { sealSamples } from './seal-samples.ts';

/** Takes from senders again, as soon as no other command is at work. */
export async function openSamples(options: DrainOptions): Promise<void> {
  const open = (): Promise<void> => outlasting(options.signal, () => sealSamples(options, false));
  try {
    await holdingLayout(options, open);
  } catch (error) {
    // A log from before there were layouts: nobody can hold one.
    if (!(error instanceof LogError && error.reason === 'unknown-topic')) throw error;
    await open();
  }
}
