const sourcesKey: unique symbol = Symbol("sources");

/**
 * Like `AbortSignal.any`, for a signal that the user's code may keep and poll. Until a signal has a listener, Node.js 24.21 only
 * refers weakly to its sources, and misses the abort of one that was collected.
 */
export function handlerSignal(...sources: AbortSignal[]): AbortSignal {
  return Object.defineProperty(AbortSignal.any(sources), sourcesKey, { value: sources });
}
