import { z } from 'zod';

import { filePath, quotesOptional, secret } from '../config/index.ts';

const NAME = /^[\w!#$%&'*+.^`|~-]+$/u;
const VALUE = /^[\t\u0020-\u007e\u0080-\u00ff]*$/u;
const INVALID_VALUE = 'expected a header value: one line of Latin-1 text';
const CONNECTION_HEADERS = /^(?:connection|content-length|expect|keep-alive|transfer-encoding|upgrade)$/iu;

export const secretHeaderValue = quotesOptional(secret().refine((value) => VALUE.test(value.reveal()), INVALID_VALUE));

/** A map whose keys are header names. */
export function headerMap<Value extends z.ZodType>(value: Value): z.ZodRecord<z.ZodString, Value> {
  return z.record(z.string(), value).superRefine((headers, context) => {
    for (const name of Object.keys(headers)) {
      const refuse = (message: string): void => context.addIssue({ code: 'custom', path: [name], message });
      if (!NAME.test(name)) refuse('not a valid header name');
      if (CONNECTION_HEADERS.test(name)) refuse('cannot send this header: it is managed by the client');
    }
  });
}

export const headerKeys = {
  headers: headerMap(secretHeaderValue)
    .default({})
    .describe('Headers added to every request. Their values are never printed.'),
  http_headers: headerMap(
    z.strictObject({
      values: z
        .array(quotesOptional(z.string().regex(VALUE, INVALID_VALUE)))
        .default([])
        .describe('Values that are not secret.'),
      secrets: z.array(secretHeaderValue).default([]).describe('Values that are never printed.'),
      files: z.array(filePath()).default([]).describe('Files with one secret value each.'),
    }),
  )
    .optional()
    .describe('Headers with several values, or with values from files.'),
};
