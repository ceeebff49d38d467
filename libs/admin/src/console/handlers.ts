import type { HttpRequest } from '@tandem/runtime/server';

/** Who is asking. */
export interface Caller {
  /** Null if the server has no users. */
  readonly user: string | null;
  readonly maySteer: boolean;
  readonly request: Pick<HttpRequest, 'headers' | 'remoteAddress' | 'signal'>;
}

type ResultOf<Declared> = Declared extends { readonly result: infer Result } ? Result : never;

/**
 * The handlers of a page. An open page calls its views every second, so they answer from memory where they can. The
 * input of both kinds is unchecked.
 */
export interface Handlers<Views, Actions = object> {
  readonly views: {
    readonly [Name in keyof Views]: (
      query: URLSearchParams,
      caller: Caller,
    ) => ResultOf<Views[Name]> | Promise<ResultOf<Views[Name]>>;
  };
  readonly actions: {
    readonly [Name in keyof Actions]: (body: unknown, caller: Caller) => Promise<ResultOf<Actions[Name]>>;
  };
}
