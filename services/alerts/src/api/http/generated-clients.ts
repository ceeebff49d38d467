import { type HttpRequest, type HttpResponse } from '@tandem/runtime/server';

/**
 * An error status that the OpenAPI spec declares for each operation. Generated clients such as `amtool` show the
 * message of a declared error, but only the status code of any other.
 */
const DESCRIBED: ReadonlyMap<string, number> = new Map([
  ['POST /silences', 400],
  ['DELETE /silence/{silenceID}', 500],
]);

/** Replaces 503, which the OpenAPI spec lacks, with a declared status if the client is a generated one. */
export function legibleTo(http: HttpRequest, template: string, answer: HttpResponse): HttpResponse {
  if (answer.status !== 503 || !isGenerated(http)) return answer;
  return { ...answer, status: DESCRIBED.get(`${http.method} ${template}`) ?? answer.status };
}

function isGenerated({ headers }: HttpRequest): boolean {
  return headers['user-agent']?.startsWith('Go-http-client/') === true && headers.accept === 'application/json';
}
