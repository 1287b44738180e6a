import type { MessagePort } from "node:worker_threads";
import type { Carrier } from "@coterie/service-kit/internal/remote";

/** Frames between two threads. The port does not keep its thread running. */
export function portCarrier(port: MessagePort): Carrier {
  let isClosed = false;
  return {
    listen(listener) {
      port.on("message", (frame: Uint8Array) => isClosed || listener.frame(frame));
      port.once("close", () => isClosed || listener.closed("the node's thread has closed the connection"));
      port.unref();
    },
    send: (frame) => port.postMessage(frame),
    // A port cannot tell or stop its flow. The window of the client's open calls bounds what waits in it.
    bufferedBytes: 0,
    pause() {},
    close() {
      isClosed = true;
      port.close();
    },
  };
}
