import { connect, type Socket } from 'node:net';

import type { ChannelEvents } from './loop.ts';

const READ_BUFFER_BYTES = 64 * 1024;

/**
 * A keep-alive connection that writes each request as one buffer and reuses its read buffer. A response other than 2xx
 * is a failure.
 */
export class Connection {
  readonly #socket: Socket;
  readonly #answers = new ResponseReader();
  readonly #events: ChannelEvents;

  private constructor(socket: Socket, events: ChannelEvents) {
    this.#socket = socket;
    this.#events = events;
  }

  static open(url: URL, events: ChannelEvents): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const opened: { connection?: Connection } = {};
      const socket = connect({
        host: url.hostname,
        port: Number(url.port),
        noDelay: true,
        onread: {
          buffer: new Uint8Array(READ_BUFFER_BYTES),
          callback: (length, buffer) => {
            opened.connection?.received(buffer.subarray(0, length));
            return true;
          },
        },
      });
      const connection = new Connection(socket, events);
      opened.connection = connection;
      socket.once('connect', () => resolve(connection));
      socket.on('error', (error) => {
        reject(error);
        events.failed(error);
      });
      socket.on('close', () => events.failed(new Error('the server closed a connection')));
    });
  }

  send(request: Uint8Array): void {
    this.#socket.write(request);
  }

  received(bytes: Uint8Array): void {
    try {
      const answer = this.#answers.push(bytes);
      if (answer === undefined) return;
      if (answer.status >= 200 && answer.status < 300) this.#events.answered();
      else this.#events.failed(new Error(`the server answered ${answer.status}: ${answer.body.slice(0, 200).trim()}`));
    } catch (error) {
      this.#events.failed(error instanceof Error ? error : new Error(String(error)));
    }
  }

  close(): void {
    this.#socket.removeAllListeners('close');
    this.#socket.destroy();
  }
}

const MAX_RESPONSE_BYTES = 64 * 1024;

interface RawResponse {
  readonly status: number;
  readonly body: string;
}

/**
 * Parses HTTP responses on a connection with one request in flight. The common case, a bare head in one chunk, needs
 * no concatenation.
 */
export class ResponseReader {
  #pending = '';

  /** Returns the response once it is complete. Throws if it is not HTTP/1.1 or is too long. */
  push(chunk: Uint8Array): RawResponse | undefined {
    const text = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength).toString('latin1');
    this.#pending = this.#pending === '' ? text : this.#pending + text;
    const answer = parse(this.#pending);
    if (answer !== undefined) this.#pending = '';
    else if (this.#pending.length > MAX_RESPONSE_BYTES) throw new Error('cannot parse the response: it is too long');
    return answer;
  }
}

function parse(text: string): RawResponse | undefined {
  const headEnd = text.indexOf('\r\n\r\n');
  if (headEnd < 0) return undefined;
  const status = Number(text.slice(9, 12));
  if (!text.startsWith('HTTP/1.1 ') || !Number.isInteger(status)) {
    throw new Error(`cannot parse the response: ${JSON.stringify(text.slice(0, 40))}`);
  }
  if (status === 204) return { status, body: '' };
  const length = Number(/\r\ncontent-length: *(\d+)/i.exec(text.slice(0, headEnd))?.[1] ?? 0);
  const body = text.slice(headEnd + 4);
  return body.length < length ? undefined : { status, body };
}
