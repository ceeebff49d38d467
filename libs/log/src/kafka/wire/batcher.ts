/** Long enough for the calls that another thread makes in one go. */
const GATHER_MS = 1;

interface Batch<Question, Answer> {
  readonly questions: Question[];
  readonly answer: Promise<Answer>;
}

/**
 * Lets callers share a request. It is always sent after their calls, so no answer is stale. Each key has one request in
 * flight, and those who ask meanwhile share the next. A slower broker therefore gets fewer requests.
 */
export class Batcher<Question, Answer> {
  readonly #open = new Map<string, Batch<Question, Answer>>();
  readonly #inFlight = new Map<string, Promise<Answer>>();

  /**
   * If the request in flight fails, so do those who wait. Otherwise a broker that hangs would cost them two timeouts.
   *
   * @param send is used if no other question with this key is waiting
   */
  ask(key: string, question: Question, send: (questions: readonly Question[]) => Promise<Answer>): Promise<Answer> {
    let batch = this.#open.get(key);
    if (batch === undefined) {
      const questions: Question[] = [];
      batch = { questions, answer: this.#sendInTurn(key, () => send(questions)) };
      this.#open.set(key, batch);
    }
    batch.questions.push(question);
    return batch.answer;
  }

  async #sendInTurn(key: string, send: () => Promise<Answer>): Promise<Answer> {
    try {
      await new Promise((resolve) => setTimeout(resolve, GATHER_MS));
      await this.#inFlight.get(key);
    } finally {
      this.#open.delete(key);
    }
    const answer = send().finally(() => this.#inFlight.delete(key));
    this.#inFlight.set(key, answer);
    return answer;
  }
}
