export function addListener<Listener>(listeners: Set<Listener>, listener: Listener): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Reports an error of the program's listener as an uncaught error. Rooms and other listeners are not affected. */
export function reportListenerError(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}

export function notify<Listener>(listeners: Set<Listener>, call: (listener: Listener) => void): void {
  for (const listener of [...listeners])
    try {
      if (listeners.has(listener)) call(listener);
    } catch (error) {
      reportListenerError(error);
    }
}
