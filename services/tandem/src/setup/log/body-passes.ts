import { takePasses } from '@tandem/remote-write/passes';
import { counter, type Metrics } from '@tandem/runtime/telemetry';

export const BODY_METRICS = {
  bodyPasses: counter({
    name: 'tandem_log_body_passes_total',
    help: 'Times that this process has read a whole body of samples, by the kind of pass (decompress, walk or compress).',
    labels: ['pass'],
  }),
};

/** Each thread counts its own passes, so each has to call this. */
export function publishBodyPasses(metrics: Pick<Metrics, 'instruments' | 'beforeRead'>): void {
  const { bodyPasses } = metrics.instruments(BODY_METRICS);
  metrics.beforeRead(() => {
    for (const [pass, count] of Object.entries(takePasses())) bodyPasses.inc({ pass }, count);
  });
}
