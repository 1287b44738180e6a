import { Context } from "zeromq";

/** zeromq.js frees a context's threads and descriptors only when the process ends, so later transports reuse it. */
const unused: Context[] = [];

/** A context's limit cannot change. It is rounded up, so that transports with similar settings can use the same context. */
const socketsStep = 1_024;

/** Returns a context that no other transport uses, with room for this many sockets. */
export function takeContext(sockets: number): Context {
  const index = unused.findIndex(({ maxSockets }) => maxSockets >= sockets);
  if (index >= 0) return unused.splice(index, 1)[0]!;
  const maxSockets = Math.ceil(sockets / socketsStep) * socketsStep;
  return new Context({ maxSockets, ioThreads: 1, blocky: true });
}

/** Call this once the context's sockets have ended, so that they do not count toward the limit of the next transport. */
export function returnContext(context: Context): void {
  unused.push(context);
}
