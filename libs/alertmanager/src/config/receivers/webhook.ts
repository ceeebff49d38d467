import { templateProblem } from '@tandem/go/template/syntax';
import { always, anyValue, count, omitEmpty, parsed, struct, text } from '@tandem/go/yaml';
import { failure, success } from '@tandem/prometheus/series';

import { MASK, oneOf, SecretText } from '../schema/secret.ts';
import { parseHttpUrl, timeout } from '../schema/values.ts';
import { httpIntegration } from './common.ts';

/** A secret URL that may be a template. It is validated as a URL only if it is not a template. */
const templateUrl = parsed({
  name: 'a URL',
  zero: new SecretText(''),
  isZero: (value) => value.empty,
  parse: (raw) => {
    if (raw === '' || raw === MASK) return success(new SecretText(raw));
    if (raw.includes('{{')) {
      const problem = templateProblem(raw, new Set());
      return problem === undefined ? success(new SecretText(raw)) : failure(`invalid template syntax: ${problem}`);
    }
    const url = parseHttpUrl(raw);
    return url.ok ? success(new SecretText(raw)) : failure(`invalid URL: ${url.error}`);
  },
  format: (value) => (value.empty ? null : MASK),
});

export const webhook = struct({
  name: 'webhook_configs',
  fields: {
    ...httpIntegration({ sendResolved: true }),
    url: omitEmpty(templateUrl),
    url_file: always(text),
    max_alerts: always(count),
    timeout: always(timeout),
    payload: omitEmpty(anyValue),
  },
  check: (value, refuse) => oneOf(value, 'url', refuse),
});
