// Times in the API are Unix ms, and their fields end in `Ms`.

/** `idle` means that there is nothing to do, or that the part is not configured. */
export type Health = 'ok' | 'warning' | 'failing' | 'idle';

/** Something that needs attention. */
export interface Finding {
  readonly health: 'warning' | 'failing';
  /** A sentence that says what is wrong. */
  readonly problem: string;
  /** A sentence that says what to do. */
  readonly remedy: string;
  /** Lines that the remedy asks to paste, usually YAML. Their line breaks and indentation matter. */
  readonly paste?: string;
  /** The page with the details, such as `#/pairs`. */
  readonly link?: string;
  /** It costs some series or samples while the rest flows, so it ranks below the other findings of its health. */
  readonly isLimited?: boolean;
}

/** The parameters of a view. A list becomes a repeated parameter. */
export type Query = Readonly<Record<string, string | readonly string[] | undefined>>;

/** Something to read. It changes nothing. */
export interface View<Result, Parameters extends Query = Record<string, never>> {
  readonly query: Parameters;
  readonly result: Result;
}

/** Something that changes Tandem's state. It needs the right to steer. */
export interface Action<Body, Result> {
  readonly body: Body;
  readonly result: Result;
}

/** The body of any response other than 200. */
export interface Refusal {
  readonly error: string;
}

/** An event of the stream, which carries the new result of the view at an index of the request. */
export type ViewEvent = { readonly view: number; readonly nowMs: number } & ({ readonly result: unknown } | Refusal);

/** The paths of the API, relative to the console's own address. */
export const VIEWS_PATH = 'api/v1/console/views';
export const ACTIONS_PATH = 'api/v1/console/actions';
export const EVENTS_PATH = 'api/v1/console/events';
