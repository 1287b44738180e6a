export interface Outcome<Value> {
  /** "pending", "done" or the name of the error. */
  readonly is: string;
  readonly value?: Value;
  readonly error?: Error;
}

/** Follows a promise, so that a test can look at its state without waiting for it. */
export function outcomeOf<Value>(promise: Promise<Value>): Outcome<Value> {
  const outcome = { is: "pending" };
  promise.then(
    (value) => Object.assign(outcome, { is: "done", value }),
    (error) => Object.assign(outcome, { is: error.name, error }),
  );
  return outcome;
}
