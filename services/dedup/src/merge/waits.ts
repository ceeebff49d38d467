// The times that the merge allows senders, each with its one reason. `QUEUES_APART_MS` is the wait for the rest of a
// scrape, and stands with the other assumptions about senders in `@tandem/prometheus/series`.

/** A healthy sender delivers a scrape within this time. Older samples are a backlog, or have timestamps of their own. */
export const DELIVERY_MS = 30_000;
/** A sender that has been silent for this long is not merely between two requests. */
export const SILENCE_MS = 30_000;
/** Two replicas learn of a new or a removed target at most this far apart. */
export const DISCOVERY_MS = 30_000;
/** Two batch deadlines, within which a sender that is not held up has sent all that it has scraped. */
export const BATCHES_MS = 10_000;
/** A queue of vmagent waits up to a minute and a tenth before it tries again, while the others send newer samples. */
export const OVERTAKEN_MS = 70_000;
/** The merge always knows the records of this time. It holds two scrapes of a target whose interval is five minutes. */
export const RECENT_MS = 360_000;
/** Prometheus sends the stale markers of a removed target this many intervals after its last scrape. */
export const REMOVAL_INTERVALS = 2.1;
/** Dedup assigns a timestamp to a scheduled scrape if the two are less than this far apart. */
export const BEAT_MS = 200;
