import { type HttpRequest, type HttpResponse } from '@tandem/runtime/server';

/**
 * Failures that the description of the API knows, by operation: clients that were generated from it, `amtool` among them, show the text of these
 * and of any other the number alone.
 */
const DESCRIBED: ReadonlyMap<string, number> = new Map([
  ['POST /silences', 400],
  ['DELETE /silence/{silenceID}', 500],
]);

/** An answer as who asked can read it: 503 is not in that description, and so generated clients are given what is. */
export function legibleTo(http: HttpRequest, template: string, answer: HttpResponse): HttpResponse {
  if (answer.status !== 503 || !isGenerated(http)) return answer;
  return { ...answer, status: DESCRIBED.get(`${http.method} ${template}`) ?? answer.status };
}

function isGenerated({ headers }: HttpRequest): boolean {
  return headers['user-agent']?.startsWith('Go-http-client/') === true && headers.accept === 'application/json';
}
