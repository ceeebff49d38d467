import { isIPv6, setDefaultAutoSelectFamilyAttemptTimeout, Socket } from 'node:net';
import { constants } from 'node:os';

/** How long an address has to itself before the next one is tried too (RFC 8305). Nothing fails at this time. */
const HEAD_START_MS = 250;
/** The longest delay of a timer. */
const NEVER_MS = 2 ** 31 - 1;

/** What Node passes to a TCP handle, to be told how the handshake has ended. */
interface ConnectRequest {
  oncomplete: ((status: number, handle: TcpHandle, request: ConnectRequest) => void) | undefined;
}

type TcpHandle = Record<'connect' | 'connect6', (request: ConnectRequest, address: string, port: number) => number>;

/**
 * Makes every socket of this thread reach a host with several addresses, however far away it is. Call this once.
 *
 * Node tries the addresses in turn, and drops each but the last after 250 ms. A longer time would only move that limit,
 * and delay every host whose first address is silent. So an attempt gets no time limit here, and is dropped only when
 * a later address has answered. The caller's own timeout ends the whole.
 */
export function keepSlowAttempts(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(NEVER_MS);
  const connect = Reflect.get(Socket.prototype, 'connect') as (this: Socket, ...args: unknown[]) => Socket;
  Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
    watchAttempts(this);
    return connect.apply(this, args);
  };
}

function watchAttempts(socket: Socket): void {
  const untried = new Set<string>();
  let answering: string | undefined;
  let probes: AbortController | undefined;

  const onLookup = (_error: unknown, address: unknown): void => {
    if (typeof address === 'string') untried.add(address);
  };
  const onAttempt = (address: string, port: number): void => {
    probes?.abort();
    untried.delete(address);
    if (untried.size === 0) return;
    const drop = dropperOfAttempt(socket);
    if (answering !== undefined && untried.has(answering)) {
      process.nextTick(drop);
      return;
    }
    probes = new AbortController();
    probeInTurn(otherFamilyFirst([...untried], address), port, probes.signal, (found) => {
      answering = found;
      drop();
    });
  };
  const onEnd = (): void => {
    probes?.abort();
    socket.off('lookup', onLookup).off('connectionAttempt', onAttempt).off('connect', onEnd).off('close', onEnd);
  };
  socket.on('lookup', onLookup).on('connectionAttempt', onAttempt).on('connect', onEnd).on('close', onEnd);
}

/** Alternates between the families, so that one without a working route holds up the other only once. */
function otherFamilyFirst(addresses: readonly string[], current: string): readonly string[] {
  const other = addresses.filter((address) => isIPv6(address) !== isIPv6(current));
  const same = addresses.filter((address) => isIPv6(address) === isIPv6(current));
  return addresses.flatMap((_, index) => [other[index], same[index]]).filter((address) => address !== undefined);
}

/**
 * Connects to one more address after each head start or failure, and reports the first that accepts. That connection is
 * closed, because Node cannot move it into the caller's socket.
 */
function probeInTurn(
  addresses: readonly string[],
  port: number,
  signal: AbortSignal,
  onAnswer: (address: string) => void,
): void {
  const probes: Socket[] = [];
  let timer = setTimeout(probeNext, HEAD_START_MS).unref();
  signal.addEventListener('abort', () => {
    clearTimeout(timer);
    for (const probe of probes) probe.destroy();
  });

  function probeNext(): void {
    clearTimeout(timer);
    const host = addresses[probes.length];
    if (host === undefined || signal.aborted) return;
    const probe = new Socket().on('error', probeNext).unref();
    probes.push(probe.connect({ host, port }, () => onAnswer(host)));
    timer = setTimeout(probeNext, HEAD_START_MS).unref();
  }
}

/**
 * Returns a function that fails the attempt which is about to begin, so that Node goes on to the next address. Node has
 * no public way to do that. If its internals change, the function does nothing, and a silent address is waited for.
 */
function dropperOfAttempt(socket: Socket): () => void {
  const handle = Reflect.get(socket, '_handle') as TcpHandle;
  let drop: (() => void) | undefined;
  for (const method of ['connect', 'connect6'] as const) {
    const connect = handle[method];
    handle[method] = (request, address, port) => {
      const complete = request.oncomplete;
      drop = () => {
        request.oncomplete = undefined;
        complete?.(-constants.errno.ETIMEDOUT, handle, request);
      };
      return connect.call(handle, request, address, port);
    };
  }
  return () => {
    // Each attempt has a handle of its own, so another one means that this attempt has failed by itself.
    if (socket.connecting && Reflect.get(socket, '_handle') === handle) drop?.();
  };
}
