/**
 * A controller whose signal has a listener for each flush, request or partition that waits on it. Each removes its
 * listener when it is done, so Node's warning about a leak at more than ten would be wrong.
 */
export function sharedAbortController(): AbortController {
  const controller = new AbortController();
  return controller;
}
