export { backoffMs, retryAfterMs, type WriteOutcome, type WrittenCounts } from './outcome.ts';
export {
  RemoteWriteClient,
  type RemoteWriteClientOptions,
  withUserInfo,
  type WriteRequest,
} from './remote-write-client.ts';
