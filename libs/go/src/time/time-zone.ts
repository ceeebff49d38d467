/** Like in Go, `Local` is the process's time zone (`TZ`). */
const LOCAL = 'Local';

/** A location of the IANA time zone database, `UTC`, or `Local`. */
export class TimeZone {
  readonly name: string;
  /** The first formatter is slow to create, so zones that need no validation create theirs on first use. */
  #format: Intl.DateTimeFormat | undefined;

  private constructor(name: string, format?: Intl.DateTimeFormat) {
    this.name = name;
    this.#format = format;
  }

  /** Looks up a zone, or returns `undefined`. Names are case-sensitive, as they are for Go on most systems. */
  static of(name: string): TimeZone | undefined {
    if (name === LOCAL) return new TimeZone(LOCAL);
    if (name === '' || name === 'UTC') return new TimeZone('UTC');
    if (!/^[A-Za-z]/.test(name) || differsInCase(name)) return undefined;
    try {
      return new TimeZone(name, createFormatter(name));
    } catch (error) {
      if (error instanceof RangeError) return undefined;
      throw error;
    }
  }

  /** Returns the seconds east of UTC at an instant (Unix ms). */
  offsetSeconds(timeMs: number): number {
    this.#format ??= createFormatter(this.name === LOCAL ? undefined : this.name);
    return parseOffset(this.#format.format(timeMs).split('GMT')[1] ?? '');
  }
}

function createFormatter(timeZone: string | undefined): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
}

/** Parses `+02`, `-0330`, `+05:45:00` and the like into seconds. */
export function parseOffset(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = (text.match(/\d\d/gu) ?? []).map(Number);
  const size = hours * 3600 + minutes * 60 + seconds;
  return text.startsWith('+') ? size : 0 - size;
}

/** Intl accepts `europe/berlin`, but Go programs that read the same configuration would not. */
function differsInCase(name: string): boolean {
  const lower = name.toLowerCase();
  const canonical = Intl.supportedValuesOf('timeZone').find((zone) => zone.toLowerCase() === lower);
  return canonical !== undefined && canonical !== name;
}
