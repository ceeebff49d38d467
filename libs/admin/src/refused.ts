/** A question that cannot be answered. Its message is shown to the user, and an HTTP status says whose fault it is. */
export class Refused extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
