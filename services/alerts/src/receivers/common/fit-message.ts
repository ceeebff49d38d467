import { embeddedJsonBytes, jsonBodyBytes } from './json-body.ts';
import type { CommonConfig, ReceiverType } from './receiver-type.ts';
import type { Renderer } from './renderer.ts';
import { type Vendor, VENDORS } from './vendors.ts';

const NOTICE = ' (message truncated)';
/** Shorter texts stay whole, so that channels, colours and the like keep working. */
const MIN_CHARACTERS = 256;

/** Renders a type's message within the size that its vendor accepts. */
export function renderFitted(definition: ReceiverType, config: CommonConfig, renderer: Renderer): unknown {
  const message = definition.render(config, renderer);
  const { maxJsonBytes, embedsJson = false }: Vendor = VENDORS[definition.type];
  if (maxJsonBytes === undefined) return message;
  return fitMessage(message, maxJsonBytes, renderer.warn, embedsJson ? embeddedJsonBytes : jsonBodyBytes);
}

/**
 * Cuts the longest texts of a JSON value to one length, the greatest with which it fits. Each of them says that it was
 * cut. The result is still too large if the value consists of very many short texts, and is the value itself if there
 * is nothing to cut.
 */
export function fitMessage(
  message: unknown,
  maxBytes: number,
  warn: (message: string) => void,
  bytesOf = jsonBodyBytes,
): unknown {
  const bytes = bytesOf(message);
  if (bytes <= maxBytes) return message;
  let fitting = MIN_CHARACTERS;
  let tooLong = maxBytes;
  while (tooLong - fitting > 1) {
    const middle = Math.floor((fitting + tooLong) / 2);
    if (bytesOf(cutTexts(message, middle)) <= maxBytes) fitting = middle;
    else tooLong = middle;
  }
  const fitted = cutTexts(message, fitting);
  const fittedBytes = bytesOf(fitted);
  if (fittedBytes >= bytes) return message;
  warn(`the message was truncated from ${bytes} to ${fittedBytes} bytes`);
  return fitted;
}

/** `max` counts UTF-16 units, which is cheap. The cut never splits a code point. */
function cutTexts(value: unknown, max: number): unknown {
  if (typeof value === 'string') {
    if (value.length <= max + NOTICE.length) return value;
    return `${value.slice(0, max).replace(/\p{Surrogate}$/u, '')}…${NOTICE}`;
  }
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => cutTexts(item, max));
  const cut = ([name, member]: readonly [string, unknown]): [string, unknown] => [name, cutTexts(member, max)];
  if (value instanceof Map) return new Map([...(value as ReadonlyMap<string, unknown>)].map(cut));
  return Object.fromEntries(Object.entries(value).map(cut));
}
