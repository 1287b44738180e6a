const sourcesKey: unique symbol = Symbol("sources");

/**
 * Like `AbortSignal.any`, for a signal that the user's code may keep and poll. Until a signal has a listener, some releases of
 * Node.js only refer weakly to its sources, and miss the abort of one that was collected.
 */
export function handlerSignal(...sources: AbortSignal[]): AbortSignal {
  return Object.defineProperty(AbortSignal.any(sources), sourcesKey, { value: sources });
}
