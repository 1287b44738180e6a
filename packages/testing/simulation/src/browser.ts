// In a bundle for browsers, each import of `#node/...` leads to this file.
import { NodeOnlyError } from "@coterie/options";
import type { EventLoop } from "./time/event-loop.ts";

const turnsPerBreath = 256;
const tasks: (() => void)[] = [];
const ticks: (() => void)[] = [];
let port: ReturnType<typeof openPort> | undefined;

/**
 * A browser has no `nextTick`, but it empties the microtask queue after each listener of an event. So one message with a listener
 * for each turn runs a whole batch. No other code of the page runs in between, so none finds the replaced globals.
 */
function openPort(): { postMessage(message: number): void } {
  const { port1, port2 } = new MessageChannel();
  port1.addEventListener("message", () => tasks.shift()!());
  for (let turn = 0; turn < turnsPerBreath; turn++)
    port1.addEventListener("message", (event) => {
      if (ticks.length > 0) ticks.shift()!();
      else event.stopImmediatePropagation();
    });
  port1.start();
  return port2;
}

export const eventLoop: EventLoop = {
  turnsPerBreath,
  later(act) {
    tasks.push(act);
    port ??= openPort();
    port.postMessage(0);
  },
  afterMicrotasks: (act) => void ticks.push(act),
  onRejection(listener) {
    const scope = globalThis as unknown as EventTarget;
    const relay = (event: Event): void => {
      event.preventDefault();
      listener((event as Event & { readonly reason: unknown }).reason);
    };
    scope.addEventListener("unhandledrejection", relay);
    return () => scope.removeEventListener("unhandledrejection", relay);
  },
};

const advice = "Run this test in Node.js.";

export function collectionSizes(): never {
  throw new NodeOnlyError("collectionSizes", advice);
}

export async function interruptCall(): Promise<never> {
  throw new NodeOnlyError("interruptCall", advice);
}

export class ScratchDatabase {
  constructor() {
    throw new NodeOnlyError("machines.stateFiles", advice);
  }
}
