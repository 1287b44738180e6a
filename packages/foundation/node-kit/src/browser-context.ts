/** Replaces `context.ts` in browsers, which have no `AsyncLocalStorage`. */
export function withoutContext<Result>(act: () => Result): Result {
  return act();
}

export function asRunningWork<Result>(act: () => Result, _share?: number): Result {
  return act();
}

export function reserveShare(): number {
  return 0;
}
