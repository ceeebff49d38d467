import { failure, matchesAll, type Outcome, success } from '@tandem/alertmanager';
import { formatGoJson } from '@tandem/go/json';

import type { ActiveConfig, Operation, OperationContext } from './backend.ts';
import { parseEachMatcher, parseReceiverName } from './parameters.ts';
import { jsonResponse, messageResponse } from './responses.ts';

/** `GET /receivers` */
export const getReceivers: Operation = ({ query }, context) => {
  const receivers = labelledReceivers(query, context);
  if (!receivers.ok) return messageResponse(400, receivers.error);
  return jsonResponse(formatGoJson(receivers.value.map(({ name, labels }) => ({ labels, name }))));
};

/** Returns the names of the receivers that match `receiver` and `receiver_matchers`. */
export function selectReceivers(query: URLSearchParams, context: OperationContext): Outcome<ReadonlySet<string>> {
  const named = parseReceiverName(query.getAll('receiver').at(-1) ?? '');
  if (!named.ok) return named;
  const labelled = labelledReceivers(query, context);
  if (!labelled.ok) return labelled;
  return success(new Set(labelled.value.map(({ name }) => name).filter((name) => named.value?.(name) ?? true)));
}

function labelledReceivers(
  query: URLSearchParams,
  { backend, matcherMode }: OperationContext,
): Outcome<ActiveConfig['receivers']> {
  const matchers = parseEachMatcher(query.getAll('receiver_matchers'), matcherMode);
  if (!matchers.ok) return failure(`failed to parse receiver_matchers param: ${matchers.error}`);
  return success(backend.config().receivers.filter(({ labels }) => matchesAll(matchers.value, labels)));
}
