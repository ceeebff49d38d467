import { connect, type Socket } from 'node:net';
import { AnswerReader } from './answer-reader.ts';

const READ_BUFFER_BYTES = 64 * 1024;

export interface ConnectionEvents {
  readonly answered: () => void;
  readonly failed: (error: Error) => void;
}

/**
 * A keep-alive connection that writes each request as one buffer and reuses its read buffer. A response other than 2xx
 * is a failure.
 */
export class Connection {
  readonly #socket: Socket;
  readonly #answers = new AnswerReader();
  readonly #events: ConnectionEvents;

  private constructor(socket: Socket, events: ConnectionEvents) {
    this.#socket = socket;
    this.#events = events;
  }

  static open(url: URL, events: ConnectionEvents): Promise<Connection> {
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
