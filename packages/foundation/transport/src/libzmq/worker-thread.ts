import { isMainThread } from "node:worker_threads";
import { endsWithin, systemClock } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import { closeObservers, observersEnded } from "./observe.ts";

let warned = false;
/** The number of open transports in this thread. */
let open = 0;

/** The time limit for ZeroMQ to report the end of a socket after its last message was sent. */
const endMs = 5_000;

/**
 * zeromq.js aborts the whole process if a worker thread ends while one of its sockets waits for something. If the thread ends
 * itself with `process.exit()`, `close` is called first. `worker.terminate()` and the end of the main thread leave no time
 * for that, so the first transport of a worker thread emits a warning.
 *
 * Returns a function to call after closing the sockets. It resolves when the thread can end, if this was its last transport.
 */
export function closeWithThread(close: () => void): (lingerMs: number) => Promise<void> {
  if (isMainThread) return async () => {};
  open++;
  if (!warned)
    emitWarning(
      "dispose of this thread's transports before worker.terminate() or process.exit() of the main thread ends it: " +
        "ZeroMQ would abort the whole process. COTERIE_SOCKETS=net avoids this",
      "CoterieWorkerWarning",
    );
  warned = true;
  const exit = (): void => {
    close();
    closeObservers();
  };
  process.once("exit", exit);
  return async (lingerMs) => {
    process.off("exit", exit);
    if (--open > 0) return;
    await endsWithin(systemClock(), observersEnded(), { timeoutMs: lingerMs + endMs });
    closeObservers();
  };
}
