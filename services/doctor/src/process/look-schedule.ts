import type { MetricName } from '@tandem/admin/status/reported-metrics';
import type { InstanceReport } from '@tandem/records';

/** After a change, every turn is a look for this long, because its findings may take a while to show. */
const ALERT_MS = 30_000;
/** The pairs' states change no more often than this by default. */
const QUIET_LOOK_MS = 15_000;
/** Its labels hold samples, and so change with every request. Only the number of senders counts. */
const SAMPLED_SENDERS: MetricName = 'tandem_ingest_sampled_senders';

/** Says when to read the state of the whole installation, which takes several requests for each partition. */
export class LookSchedule {
  #shape: string | undefined;
  #changedAtMs = -Infinity;
  #lookedAtMs = -Infinity;

  /** A change is a metric series that comes or goes, or a counter that begins to count. The time is monotonic. */
  isDue({ metrics, notReady }: Pick<InstanceReport, 'metrics' | 'notReady'>, nowMs: number): boolean {
    const series = metrics.flatMap(({ name, series: all, omitted }) =>
      name === SAMPLED_SENDERS
        ? `${name}${all.length + omitted}`
        : all.map(({ labels, grewAtMs }) => `${name}${JSON.stringify(labels)}${grewAtMs > 0}`),
    );
    const shape = [...series.sort(), notReady.length].join();
    if (shape !== this.#shape) this.#changedAtMs = nowMs;
    this.#shape = shape;
    if (nowMs - this.#changedAtMs > ALERT_MS && nowMs - this.#lookedAtMs < QUIET_LOOK_MS) return false;
    this.#lookedAtMs = nowMs;
    return true;
  }
}
