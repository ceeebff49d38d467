import { quote } from '@tandem/alertmanager';
import { type HttpResponse } from '@tandem/runtime/server';

import { bare, document, message, refusal } from '../http/answers.ts';
import { type Operation, whenLoaded } from '../operation.ts';
import { renderSilence } from './silence-view.ts';

const DASHED = '[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}';
/** go-openapi's `uuid` format: a URN, wrapped in any two characters, with dashes or without. */
const UUID = new RegExp(`^(?:urn:uuid:${DASHED}|.${DASHED}.|${DASHED}|[0-9a-f]{32})$`, 'iu');

/** `GET /silence/{silenceID}` */
export const getSilence: Operation = whenLoaded(({ id }, { backend }) => {
  const problem = problemOf(id);
  if (problem !== undefined) return problem;
  const silence = backend.silence(id);
  if (silence === undefined) return bare(404);
  const json = renderSilence(silence, backend.now());
  return json.ok ? document(json.value) : message(500, json.error);
});

/** `DELETE /silence/{silenceID}`. The silence expires now and is kept for the retention period. */
export const deleteSilence: Operation = async ({ id }, { backend }) => {
  const problem = problemOf(id);
  if (problem !== undefined) return problem;
  const outcome = await backend.expireSilence(id);
  switch (outcome) {
    case 'expired':
    case 'already-expired':
      return bare(200);
    case 'not-found':
      return bare(404);
    case 'log-away':
      return message(503, 'cannot end the silence: the log is away');
  }
};

function problemOf(id: string): HttpResponse | undefined {
  return UUID.test(id) ? undefined : refusal(601, `silenceID in path must be of type uuid: ${quote(id)}`);
}
