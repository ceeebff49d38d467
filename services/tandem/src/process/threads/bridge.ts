import type { Worker } from 'node:worker_threads';

import { LogError, type LogErrorReason } from '@tandem/log';
import { type ErrorCode, TandemError } from '@tandem/runtime/errors';

/** Functions that another thread may call. Their arguments and results must survive a structured clone. */
export type Methods<Names> = Readonly<Record<keyof Names, (...args: never[]) => unknown>>;

/** An error as it crosses threads. A clone would lose its class, on which callers branch. */
export interface SentError {
  readonly name: string;
  readonly message: string;
  readonly stack?: string | undefined;
  readonly reason?: LogErrorReason;
  readonly code?: ErrorCode;
  readonly cause?: SentError;
}

type Message =
  | { readonly id: number | undefined; readonly method: string; readonly args: never[] }
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly error: SentError };

/** A value with this property is sent without copying those buffers, which the sender thereby loses. */
export interface Moved {
  readonly moved: readonly ArrayBuffer[];
}

/** Lets two threads call each other. Calls and answers arrive in the order in which they were sent. */
export class Bridge<Remote extends Methods<Remote>> {
  readonly #port: Pick<Worker, 'postMessage'>;
  readonly #methods = new Map<string, (...args: never[]) => unknown>();
  readonly #waiting = new Map<number, { resolve(result: unknown): void; reject(error: Error): void }>();
  #nextId = 0;
  #closed: Error | undefined;
  /** It runs before each message is sent. */
  beforeSend = (): void => undefined;

  constructor(port: Pick<Worker, 'postMessage'> & { on(event: 'message', take: (message: Message) => void): void }) {
    this.#port = port;
    port.on('message', (message) => void this.#take(message));
  }

  offer<Local extends Methods<Local>>(methods: Local): void {
    for (const [name, method] of Object.entries<Methods<Local>[keyof Local]>(methods)) this.#methods.set(name, method);
  }

  call<Name extends keyof Remote & string>(
    method: Name,
    ...args: Parameters<Remote[Name]>
  ): Promise<Awaited<ReturnType<Remote[Name]>>> {
    return new Promise((resolve, reject) => {
      if (this.#closed !== undefined) throw this.#closed;
      const id = this.#nextId++;
      this.#send({ id, method, args }, args);
      this.#waiting.set(id, { resolve, reject });
    });
  }

  /** Calls a method that neither answers nor fails. */
  tell<Name extends keyof Remote & string>(method: Name, ...args: Parameters<Remote[Name]>): void {
    this.#send({ id: undefined, method, args }, args);
  }

  /** Rejects all open and later calls, because the other thread has ended. */
  close(reason: Error): void {
    this.#closed ??= reason;
    for (const call of this.#waiting.values()) call.reject(reason);
    this.#waiting.clear();
  }

  #send(message: Message, values: readonly unknown[]): void {
    this.beforeSend();
    this.#port.postMessage(
      message,
      values.flatMap((value) => (value as Partial<Moved> | null | undefined)?.moved ?? []),
    );
  }

  async #take(message: Message): Promise<void> {
    // The last messages of a dead thread must not begin what nobody would end.
    if (this.#closed !== undefined) return;
    if (!('method' in message)) {
      const call = this.#waiting.get(message.id);
      this.#waiting.delete(message.id);
      if ('error' in message) call?.reject(receivedError(message.error));
      else call?.resolve(message.result);
      return;
    }
    const { id, method, args } = message;
    try {
      const result = await this.#methods.get(method)?.(...args);
      if (id !== undefined) this.#send({ id, result }, [result]);
    } catch (error) {
      if (id === undefined) throw error;
      this.#send({ id, error: sentError(error) }, []);
    }
  }
}

export function sentError(error: unknown): SentError {
  if (!(error instanceof Error)) return { name: 'Error', message: String(error) };
  const { name, message, stack, cause } = error;
  return {
    name,
    message,
    stack,
    ...(error instanceof LogError && { reason: error.reason }),
    ...(error instanceof TandemError && { code: error.code }),
    ...(cause !== undefined && { cause: sentError(cause) }),
  };
}

export function receivedError({ name, message, stack, reason, code, cause }: SentError): Error {
  const options = cause && { cause: receivedError(cause) };
  if (reason !== undefined) return new LogError(reason, message, options);
  if (code !== undefined) return new TandemError(code, message, options);
  return Object.assign(new Error(message, options), { name, stack });
}
