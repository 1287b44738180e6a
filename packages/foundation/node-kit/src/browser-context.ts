/** Replaces `context.ts` in browsers, which have no `AsyncLocalStorage`. */
export function withoutContext<Result>(act: () => Result): Result {
  return act();
}
