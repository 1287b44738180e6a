import type { Event, Observer } from "zeromq";

/** Open observers, and promises that resolve when they have ended. */
const open = new Map<Observer, Promise<void>>();

/**
 * Calls `listener` with the events of a socket until the socket has been closed. The observer is read to its end and never
 * closed: libzmq never releases the two sockets of a closed observer (measured; `on` of zeromq.js has the same leak).
 */
export function observe(observer: Observer, listener: (event: Event) => void): Promise<void> {
  const ended = read(observer, listener).finally(() => open.delete(observer));
  open.set(observer, ended);
  return ended;
}

async function read(observer: Observer, listener: (event: Event) => void): Promise<void> {
  for (;;) {
    let event: Event | undefined;
    try {
      event = await observer.receive();
    } catch {
      break;
    }
    if (event === undefined || event.type === "end") break;
    listener(event);
  }
}

/** Resolves when all observers that are open now have ended. */
export async function observersEnded(): Promise<void> {
  await Promise.all(open.values());
}

/** Closes all observers, before the thread that reads them ends. */
export function closeObservers(): void {
  for (const observer of open.keys()) observer.close();
}

/** The time limit for ZeroMQ to end a closed socket. A socket that ends later blocks ZeroMQ's thread forever. */
const endMsMax = 60_000;

/** Closes an observer if the end of its closed socket is never reported, so that the process can exit. */
export function giveUpOn(observer: Observer, lingerMs: number): void {
  const ended = open.get(observer);
  if (ended === undefined) return;
  const close = (): void => {
    if (!observer.closed) observer.close();
  };
  const timer = setTimeout(close, lingerMs + endMsMax).unref();
  const cancel = (): void => clearTimeout(timer);
  void ended.then(cancel, cancel);
}
